// The consistency promised to clients of several nodes: strong reads, reads that do not go back, and stale reads marked
// as such.
#include <gmock/gmock.h>

#include "base/test_errors.h"
#include "server/api/native/test_api.h"

namespace cc::api::native {
namespace {

using http::Method;
using testing::HasSubstr;
using testing::SizeIs;

const std::string kRead = "/v1/configs/dev/shop/default/a";

class ReadConsistencyTest : public testing::Test {
 protected:
  Revision publish(const std::string& content) {
    return json_body(api.put(kRead, content)).at("revision").to_number<Revision>();
  }
  static std::string from(const std::string& target, Revision revision) {
    return target + (target.contains('?') ? "&" : "?") + "min_revision=" + std::to_string(revision);
  }
  // All routes that read configs.
  static std::vector<std::string> reads() {
    return {kRead,
            kRead + "?release=1",
            "/v1/configs",
            "/v1/configs?prefix=a",
            "/v1/drafts/dev/shop/default/a",
            "/v1/drafts",
            "/v1/releases/dev/shop/default/a",
            "/v1/releases/dev/shop/default/a?release=1",
            "/v1/releases/dev/shop/default/a?diff=1..published",
            "/v1/export/dev",
            "/v1/cluster",
            "/v1/audit",
            "/v1/users"};
  }
  void make_them_readable() {
    publish("1");
    ASSERT_EQ(api.put("/v1/drafts/dev/shop/default/a", "2").status, 200u);
  }

  TestApi api;
};

TEST_F(ReadConsistencyTest, WaitsForTheRevisionOfTheClient) {
  const Revision has = publish("1");
  auto reading = api.start_request(Method::get, from(kRead, has + 1));
  EXPECT_FALSE(reading->done());
  publish("2");
  EXPECT_EQ(reading->wait_for_result().body(), "2");
  EXPECT_EQ(api.get(from(kRead, has)).body(), "2");
}

TEST_F(ReadConsistencyTest, IsSupportedByEveryRead) {
  make_them_readable();
  const Revision has = api.node.view().revision();
  for (const std::string& target : reads()) {
    EXPECT_EQ(api.get(from(target, has)).status, 200u) << target;
    auto reading = api.start_request(Method::get, from(target, has + 1));
    EXPECT_FALSE(reading->done()) << target;
    reading->cancel();
    api.node.run_until([&] { return reading->done(); });
  }
}

TEST_F(ReadConsistencyTest, Returns504WithItsOwnRevisionAfterATimeout) {
  const Revision has = publish("1");
  api.node.services().request_timeout = std::chrono::milliseconds(5);
  auto reading = api.start_request(Method::get, from(kRead, has + 1));
  api.node.clock().advance(std::chrono::milliseconds(5));
  const auto late = reading->wait_for_result();
  EXPECT_EQ(late.status, 504u);
  EXPECT_EQ(late.header("Retry-After"), "1");
  EXPECT_EQ(json_body(late).at("error").at("details").at("revision").to_number<Revision>(), has);
}

TEST_F(ReadConsistencyTest, WaitsForTheBarrierOnStrongReads) {
  make_them_readable();
  for (const std::string& target : reads()) {
    api.node.cluster().hold_barriers = true;
    auto reading = api.start_request(Method::get, target + (target.contains('?') ? "&" : "?") + "consistency=strong");
    EXPECT_FALSE(reading->done()) << target;
    ASSERT_THAT(api.node.cluster().held_barriers, SizeIs(1)) << target;
    api.node.cluster().held_barriers.front()({});
    EXPECT_EQ(reading->wait_for_result().status, 200u) << target;
    api.node.cluster().held_barriers.clear();
  }
}

TEST_F(ReadConsistencyTest, ReturnsChangesFromBeforeTheBarrier) {
  publish("1");
  api.node.cluster().hold_barriers = true;
  auto reading = api.start_request(Method::get, kRead + "?consistency=strong");
  publish("2");
  api.node.cluster().held_barriers.front()({});
  EXPECT_EQ(reading->wait_for_result().body(), "2");
}

TEST_F(ReadConsistencyTest, Returns503ForAStrongReadWithoutALeader) {
  publish("1");
  api.node.cluster().leaderless = true;
  const auto rejection = api.get(kRead + "?consistency=strong");
  EXPECT_EQ(rejection.status, 503u);
  EXPECT_EQ(rejection.header("Retry-After"), "1");
  EXPECT_EQ(api.get(kRead).body(), "1");
}

TEST_F(ReadConsistencyTest, UsesPermissionsAsNewAsTheData) {
  publish("1");
  api.node.create_user("vera", {{.role = Role::viewer, .scope = {}}});
  const std::string vera = api.node.make_bearer_token("vera");
  api.node.cluster().hold_barriers = true;
  auto reading = api.start_request(Method::get, kRead + "?consistency=strong", "", {}, vera);
  auto watching = api.start_request(Method::get, kRead + "?after=0&consistency=strong", "", {}, vera);
  api.node.change_grant("vera", {.role = Role::viewer, .scope = {}}, true);
  for (auto& barrier : api.node.cluster().held_barriers)
    barrier({});
  EXPECT_EQ(reading->wait_for_result().status, 403u);
  EXPECT_EQ(watching->wait_for_result().status, 403u);
}

TEST_F(ReadConsistencyTest, AppliesToTheFirstReadOfAWatch) {
  const Revision first = publish("1");
  auto poll = api.start_request(Method::get, from(kRead + "?after=" + std::to_string(first - 1), first + 1));
  EXPECT_FALSE(poll->done()) << "what the node has is older than what the client has seen";
  publish("2");
  EXPECT_EQ(poll->wait_for_result().body(), "2");

  api.node.cluster().hold_barriers = true;
  auto watch = api.start_request(Method::post, "/v1/watch?consistency=strong", R"({"items":[{"prefix":"dev/"}]})");
  EXPECT_FALSE(watch->done());
  api.node.cluster().held_barriers.front()({});
  EXPECT_THAT(json_body(watch->wait_for_result()).at("changes").as_array(), SizeIs(1));
}

TEST_F(ReadConsistencyTest, KeepsAWatchWaitingThatIsAheadOfTheNode) {
  const Revision first = publish("1");
  const std::string ahead = std::to_string(first + 7);
  const auto response = api.get(kRead + "?after=" + ahead);
  EXPECT_EQ(response.status, 304u);
  EXPECT_EQ(response.header("X-Config-Revision"), ahead);
  const auto watched =
      api.post("/v1/watch", R"({"items":[{"address":"dev/shop/default/a","revision":)" + ahead + "}]}");
  EXPECT_EQ(std::to_string(json_body(watched).at("revision").to_number<Revision>()), ahead);
}

TEST_F(ReadConsistencyTest, RejectsInvalidValuesWithTheCorrectForm) {
  publish("1");
  for (const std::string& target : {kRead, kRead + "?after=0", std::string("/v1/configs")}) {
    const std::string and_ = target.contains('?') ? "&" : "?";
    const auto weak = api.get(target + and_ + "consistency=weak");
    EXPECT_EQ(weak.status, 400u) << target;
    EXPECT_THAT(weak.body(), HasSubstr(R"("reason":"consistency_invalid")"));
    EXPECT_EQ(api.get(target + and_ + "min_revision=-1").status, 400u) << target;
    EXPECT_EQ(api.get(target + and_ + "min_revision=").status, 400u) << target;
  }
  EXPECT_THAT(error_message(api.get("/v1/configs?min_revison=3")),
              HasReason("query_parameter_mistyped", {{"near", "min_revision"}}));
  EXPECT_EQ(api.put(kRead + "?consistency=strong", "2").status, 400u) << "a change is what it is";
  EXPECT_EQ(api.get("/healthz?consistency=strong").status, 400u);
}

// --- staleness ---

TEST_F(ReadConsistencyTest, MarksResponsesThatMayBeStale) {
  make_them_readable();
  const std::string etag(api.get(kRead).header("ETag"));
  const auto check = [&](std::string_view stale) {
    for (const std::string& target : reads())
      EXPECT_EQ(api.get(target).header("X-Config-Stale"), stale) << target;
    const auto known = api.get(kRead, {{"If-None-Match", etag}});
    EXPECT_EQ(known.status, 304u);
    EXPECT_EQ(known.header("X-Config-Stale"), stale);
    EXPECT_EQ(api.get(kRead + "?after=0").header("X-Config-Stale"), stale);
    EXPECT_EQ(api.get(kRead + "?after=1000").header("X-Config-Stale"), stale);
    EXPECT_EQ(api.get("/v1/configs/dev/shop/default/none").header("X-Config-Stale"), stale);
    EXPECT_EQ(api.post("/v1/watch", R"({"items":[{"prefix":"dev/"}]})").header("X-Config-Stale"), stale);
    EXPECT_EQ(api.get(kRead, {{"Accept", "text/event-stream"}}).header("X-Config-Stale"), stale);
    EXPECT_EQ(json_body(api.get("/v1/cluster")).at("stale").as_bool(), !stale.empty());
  };
  check("");
  api.node.cluster().leaderless = true;
  check("true");
  // A lease can end while the log still reports a leader.
  api.node.cluster().status_hook = [](consensus::Status& status) { status.stale = false; };
  check("true");
}

TEST_F(ReadConsistencyTest, ReportsReadinessForReadsButNotForWritesWithoutALeader) {
  EXPECT_EQ(api.get("/readyz?for=writes").status, 200u);
  EXPECT_EQ(api.get("/readyz?for=reads").status, 200u);
  EXPECT_EQ(json_body(api.get("/healthz")).at("status").as_string(), "ok");
  api.node.cluster().leaderless = true;
  EXPECT_EQ(api.get("/readyz").status, 200u);
  EXPECT_EQ(api.get("/readyz?for=reads").status, 200u);
  const auto writes = api.get("/readyz?for=writes");
  EXPECT_EQ(writes.status, 503u);
  EXPECT_EQ(writes.header("Retry-After"), "1");
  const auto health = api.get("/healthz");
  EXPECT_EQ(health.status, 200u);
  EXPECT_EQ(json_body(health).at("status").as_string(), "degraded");
  const boost::json::value freshness = json_body(health).at("checks").at(2);
  EXPECT_EQ(freshness.at("name").as_string(), "freshness");
  EXPECT_EQ(freshness.at("status").as_string(), "failing");
  EXPECT_EQ(api.get("/readyz?for=cats").status, 400u);
}

TEST_F(ReadConsistencyTest, IsNotReadyWhileItFetchesWhatItHasMissed) {
  make_them_readable();
  api.node.cluster().status_hook = [](consensus::Status& status) { status.stale = status.catching_up = true; };
  for (const char* target : {"/readyz", "/readyz?for=writes", "/healthz"})
    EXPECT_EQ(api.get(target).status, 503u) << target;
  EXPECT_THAT(api.get("/readyz").body(), HasSubstr("does not have the latest changes"));
  EXPECT_EQ(api.get(kRead).status, 200u) << "clients without a load balancer are answered";
}

TEST_F(ReadConsistencyTest, IsNotReadyForWritesWhileItOrTheLeaderIsStalled) {
  api.node.cluster().status_hook = [](consensus::Status& status) {
    status.stalled = true;
    status.oldest_pending_work = {.kind = consensus::PendingWork::Kind::write, .age = std::chrono::seconds(3)};
  };
  EXPECT_EQ(api.get("/readyz").status, 200u) << "no other node may be better";
  EXPECT_EQ(api.get("/readyz?for=writes").status, 503u);
  EXPECT_THAT(api.get("/healthz").body(), testing::AllOf(HasSubstr("degraded"), HasSubstr("write, for 3s")));
  api.node.cluster().status_hook = [](consensus::Status& status) {
    status.leader_id = 2;
    status.members.push_back({.id = 2, .address = "b:1", .type = consensus::MemberType::voter, .stalled = true});
  };
  EXPECT_EQ(api.get("/readyz?for=writes").status, 503u);
  EXPECT_THAT(api.get("/healthz").body(), HasSubstr("the leader is stalled"));
}

TEST_F(ReadConsistencyTest, IsAliveButNotReadyWhenItIsLeftBehind) {
  api.node.cluster().status_hook = [](consensus::Status& status) { status.slow = status.left_behind = true; };
  for (const char* target : {"/readyz", "/readyz?for=writes", "/healthz"})
    EXPECT_EQ(api.get(target).status, 503u) << target;
  EXPECT_THAT(api.get("/readyz").body(), HasSubstr("much slower than the others"));
  EXPECT_EQ(api.get("/livez").status, 200u);
}

TEST_F(ReadConsistencyTest, ShowsWhichClocksAreWrong) {
  api.node.cluster().status_hook = [](consensus::Status& status) {
    status.clock_skews.push_back({.node = status.node_id, .offset = std::chrono::hours(-2)});
  };
  const auto member = [&] { return json_body(api.get("/v1/cluster")).at("members").as_array().front().as_object(); };
  EXPECT_EQ(member().at("clock_ahead_ms").as_int64(), -7'200'000);
  api.node.cluster().status_hook = nullptr;
  EXPECT_FALSE(member().contains("clock_ahead_ms"));
}

}  // namespace
}  // namespace cc::api::native
