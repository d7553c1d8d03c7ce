// Waits for the next commit, whatever it changes.
#include <gmock/gmock.h>

#include "server/api/native/test_api.h"

namespace cc::api::native {
namespace {

using http::Method;

class RevisionWatch : public testing::Test {
 protected:
  Revision latest() { return api.node.view().revision(); }
  static std::string after(Revision revision, const std::string& wait = "30s") {
    return "/v1/revisions?after=" + std::to_string(revision) + "&wait=" + wait;
  }
  static Revision revision_in(const http::Response& response) {
    EXPECT_EQ(response.status, 200u) << response.body();
    return json_body(response).at("revision").to_number<Revision>();
  }

  TestApi api;
};

TEST_F(RevisionWatch, ReturnsTheLatestRevisionWithoutAfter) {
  EXPECT_EQ(revision_in(api.get("/v1/revisions")), latest());
  EXPECT_EQ(revision_in(api.get(after(latest() - 1))), latest());
}

TEST_F(RevisionWatch, EndsWithEveryKindOfCommit) {
  const std::vector<std::function<http::Response()>> changes{
      [&] { return api.put("/v1/configs/dev/shop/default/a", "1"); },
      [&] { return api.put("/v1/drafts/dev/shop/default/a", "2"); },
      [&] { return api.send(Method::delete_, "/v1/drafts/dev/shop/default/a"); },
      [&] { return api.put("/v1/users/zhang", R"({"password":"a good password"})"); },
      [&] { return api.post("/v1/users/zhang/grants", R"({"role":"viewer"})"); },
      [&] { return api.post("/v1/keys", R"({"application":"shop"})"); },
      [&] { return api.put("/v1/environments/prod", R"({"description":"x"})"); },
      [&] { return api.put("/v1/applications/shop", R"({"description":"x"})"); }};
  for (const auto& change : changes) {
    auto watch_params = api.start_request(Method::get, after(latest()));
    EXPECT_FALSE(watch_params->done());
    const auto response = change();
    ASSERT_LT(response.status, 300u) << response.body();
    EXPECT_EQ(revision_in(watch_params->wait_for_result()), latest());
  }
}

TEST_F(RevisionWatch, ReturnsTheRevisionOfTheClientAfterATimeout) {
  auto watch_params = api.start_request(Method::get, after(latest() + 7, "5ms"));
  api.node.clock().advance(std::chrono::milliseconds(5));
  EXPECT_EQ(revision_in(watch_params->wait_for_result()), latest() + 7);
  EXPECT_EQ(revision_in(api.get(after(latest(), "0s"))), latest());
  EXPECT_EQ(api.node.view().waiter_count(), 0u);
}

TEST_F(RevisionWatch, EndsWithTheSessionAndWithTheNode) {
  api.node.create_user("zhang", {});
  const std::string token = api.node.make_bearer_token("zhang");
  auto watch_params = api.start_request(Method::get, after(latest()), "", {}, token);
  log::Command command;
  command.mutable_revoke_token()->set_token_id(api.node.last_token_id());
  command.mutable_revoke_token()->set_user("zhang");
  command.mutable_revoke_token()->set_expires_ms(
      (api.node.clock().wall_time() + std::chrono::hours(1)).time_since_epoch().count());
  api.node.must_propose(std::move(command));
  EXPECT_EQ(watch_params->wait_for_result().status, 401u);

  auto last = api.start_request(Method::get, after(latest()));
  service::cancel_waiting_requests(api.node.services());
  EXPECT_EQ(revision_in(last->wait_for_result()), latest());
}

TEST_F(RevisionWatch, WaitsForTheLargestNumber) {
  auto watch_params = api.start_request(Method::get, "/v1/revisions?after=18446744073709551615&wait=30s");
  api.put("/v1/configs/dev/shop/default/a", "1");
  EXPECT_FALSE(watch_params->done());
  watch_params->cancel();
  api.node.run_until([&] { return watch_params->done(); });
}

TEST_F(RevisionWatch, RejectsInvalidParameters) {
  for (const char* query : {"?after=x", "?wait=5s", "?after=1&wait=6m", "?after=1&later=1"})
    EXPECT_EQ(api.get(std::string("/v1/revisions") + query).status, 400u) << query;
  EXPECT_EQ(api.get("/v1/revisions", {}, "").status, 401u);
}

TEST_F(RevisionWatch, SupportsReadConsistency) {
  auto watch_params = api.start_request(Method::get, "/v1/revisions?min_revision=" + std::to_string(latest() + 1));
  EXPECT_FALSE(watch_params->done());
  api.put("/v1/configs/dev/shop/default/a", "1");
  EXPECT_EQ(revision_in(watch_params->wait_for_result()), latest());
}

}  // namespace
}  // namespace cc::api::native
