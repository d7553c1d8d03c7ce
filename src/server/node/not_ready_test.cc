#include "server/node/not_ready.h"

#include <future>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/use_future.hpp>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/test_errors.h"
#include "server/node/errors.h"

namespace cc::node {
namespace {

using consensus::MemberType;
using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

consensus::Status three_node_status() {
  return {.node_id = 1,
          .members = {{.id = 1, .address = "a:1", .type = MemberType::voter},
                      {.id = 2, .address = "b:1", .type = MemberType::voter},
                      {.id = 3, .address = "c:1", .type = MemberType::voter}}};
}

std::string waiting_text(const consensus::Status& log, bool joins) {
  return format_message(not_ready_reason(log, joins), MessageLanguage::english);
}

TEST(WaitsFor, ReportsWhatTheLogWaitsFor) {
  EXPECT_EQ(waiting_text({.node_id = 1, .bootstrap_wait_reason = "node 2 at b:1"}, false), "waiting for node 2 at b:1");
}

TEST(WaitsFor, NodeThatGetsItsFirstSnapshotDoesNotKnowTheMembersYet) {
  for (const bool joins : {false, true})
    EXPECT_THAT(waiting_text({.node_id = 1, .leader_id = 2}, joins), HasReason("waits_for_leader", {{"node", 2}}));
  EXPECT_EQ(waiting_text({.node_id = 1}, false), english_message(errors::WaitsForState{}));
}

TEST(WaitsFor, NamesTheOtherNodesWithoutALeader) {
  EXPECT_THAT(waiting_text(three_node_status(), false),
              AllOf(HasReason("waits_for_majority"), HasSubstr("node 2 at b:1, node 3 at c:1"), Not(HasSubstr("a:1"))));
}

TEST(WaitsFor, NamesTheLeaderThatCreatesTheCluster) {
  auto status = three_node_status();
  status.leader_id = 2;
  EXPECT_THAT(waiting_text(status, false), HasSubstr("node 2"));
  status.leader_id = 1;
  EXPECT_EQ(waiting_text(status, false), english_message(errors::WaitsForClusterCreation{}));
}

TEST(WaitsFor, ExplainsHowToAddAJoiningNode) {
  EXPECT_THAT(waiting_text({.node_id = 4}, true), AllOf(HasSubstr("4"), HasReason("waits_to_be_added")));
  auto added = three_node_status();
  added.leader_id = 2;
  EXPECT_THAT(waiting_text(added, true), HasSubstr("node 2"));
}

TEST(WaitsFor, ReportsErrorsOfTheLog) {
  EXPECT_THAT(waiting_text({.node_id = 1, .error = "no room"}, false), HasSubstr("no room"));
}

http::Response send_request(const http::Router& router, http::Method method, std::string target) {
  http::Request request;
  request.method = method;
  request.target = std::move(target);
  request.request_id = "r1";
  const auto match = router.match(request);
  if (match.handler == nullptr) return http::Response(match.status);
  boost::asio::io_context io;
  auto response = boost::asio::co_spawn(io, (*match.handler)(request), boost::asio::use_future);
  io.run();
  return response.get();
}

TEST(WaitingRoutes, ReportALiveProcessThatIsNotReady) {
  http::Router router;
  add_not_ready_routes(router,
                       [] { return not_ready_reason({.node_id = 1, .bootstrap_wait_reason = "node 2"}, false); });
  EXPECT_EQ(send_request(router, http::Method::get, "/livez").status, 200u);
  const auto ready = send_request(router, http::Method::get, "/readyz?for=writes");
  EXPECT_EQ(ready.status, 503u);
  EXPECT_THAT(std::string(ready.body()), HasSubstr("node 2"));
  for (const auto& [method, target] :
       {std::pair(http::Method::get, "/"), std::pair(http::Method::get, "/healthz"),
        std::pair(http::Method::post, "/v1/login"), std::pair(http::Method::put, "/v1/configs/a/b/c/d"),
        std::pair(http::Method::delete_, "/v1/keys/x")}) {
    const auto response = send_request(router, method, target);
    EXPECT_EQ(response.status, 503u) << target;
    EXPECT_EQ(response.header("Retry-After"), "1") << target;
    EXPECT_THAT(std::string(response.body()), AllOf(HasSubstr("unavailable"), HasSubstr("node 2"))) << target;
  }
}

}  // namespace
}  // namespace cc::node
