// Waits for the next commit, whatever it changes.
#include <gmock/gmock.h>

#include "server/api/native/test_api.h"

namespace cc::api::native {
namespace {

using http::Method;

class RevisionWatch : public testing::Test {
 protected:
  Revision newest() { return api.node.view().revision(); }
  static std::string after(Revision revision, const std::string& wait = "30s") {
    return "/v1/revisions?after=" + std::to_string(revision) + "&wait=" + wait;
  }
  static Revision revision_in(const http::Response& response) {
    EXPECT_EQ(response.status, 200u) << response.bytes();
    return json_of(response).at("revision").to_number<Revision>();
  }

  TestApi api;
};

TEST_F(RevisionWatch, ReturnsTheLatestRevisionWithoutAfter) {
  EXPECT_EQ(revision_in(api.get("/v1/revisions")), newest());
  EXPECT_EQ(revision_in(api.get(after(newest() - 1))), newest());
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
    auto waiting = api.start(Method::get, after(newest()));
    EXPECT_FALSE(waiting->done());
    const auto answer = change();
    ASSERT_LT(answer.status, 300u) << answer.bytes();
    EXPECT_EQ(revision_in(waiting->value()), newest());
  }
}

TEST_F(RevisionWatch, ReturnsTheRevisionOfTheClientAfterATimeout) {
  auto waiting = api.start(Method::get, after(newest() + 7, "5ms"));
  api.node.clock().advance(std::chrono::milliseconds(5));
  EXPECT_EQ(revision_in(waiting->value()), newest() + 7);
  EXPECT_EQ(revision_in(api.get(after(newest(), "0s"))), newest());
  EXPECT_EQ(api.node.view().waiters(), 0u);
}

TEST_F(RevisionWatch, EndsWithTheSessionAndWithTheNode) {
  api.node.user("zhang", {});
  const std::string token = api.node.token("zhang");
  auto waiting = api.start(Method::get, after(newest()), "", {}, token);
  log::Command command;
  command.mutable_revoke_token()->set_token_id(api.node.last_token_id());
  command.mutable_revoke_token()->set_user("zhang");
  command.mutable_revoke_token()->set_expires_ms(
      (api.node.clock().wall() + std::chrono::hours(1)).time_since_epoch().count());
  api.node.must(std::move(command));
  EXPECT_EQ(waiting->value().status, 401u);

  auto last = api.start(Method::get, after(newest()));
  service::stop_waiting(api.node.context());
  EXPECT_EQ(revision_in(last->value()), newest());
}

TEST_F(RevisionWatch, WaitsForTheLargestNumber) {
  auto waiting = api.start(Method::get, "/v1/revisions?after=18446744073709551615&wait=30s");
  api.put("/v1/configs/dev/shop/default/a", "1");
  EXPECT_FALSE(waiting->done());
  waiting->cancel();
  api.node.until([&] { return waiting->done(); });
}

TEST_F(RevisionWatch, RejectsInvalidParameters) {
  for (const char* query : {"?after=x", "?wait=5s", "?after=1&wait=6m", "?after=1&later=1"})
    EXPECT_EQ(api.get(std::string("/v1/revisions") + query).status, 400u) << query;
  EXPECT_EQ(api.get("/v1/revisions", {}, "").status, 401u);
}

TEST_F(RevisionWatch, SupportsReadConsistency) {
  auto waiting = api.start(Method::get, "/v1/revisions?min_revision=" + std::to_string(newest() + 1));
  EXPECT_FALSE(waiting->done());
  api.put("/v1/configs/dev/shop/default/a", "1");
  EXPECT_EQ(revision_in(waiting->value()), newest());
}

}  // namespace
}  // namespace cc::api::native
