#include "api_client/failover.h"

#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace cc::api_client {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::IsEmpty;

class FailoverTest : public testing::Test {
 protected:
  using Kind = ServerFailover::RequestKind;

  static ServerFailover::ResponseResult current() {
    return http::ClientResponse{.status = 200, .headers = {}, .body = "current"};
  }
  static ServerFailover::ResponseResult stale(const std::string& revision, unsigned status = 200) {
    return http::ClientResponse{
        .status = status, .headers = {{"X-Config-Stale", "true"}, {"X-Config-Revision", revision}}, .body = revision};
  }
  static ServerFailover::ResponseResult down() { return fail(Code::unavailable, "down"); }

  // Returns the body or the error. With one address, each connection reaches the next node.
  std::string send_request(Kind kind = Kind::read) {
    const auto node_response = [&](bool) {
      ++requests;
      return nodes[single_endpoint ? closed % nodes.size() : failover.current_server_index(nodes.size())];
    };
    const auto response = failover.send(
        kind, single_endpoint ? 1 : nodes.size(),
        {.send = node_response,
         .close = [&] { ++closed; },
         .should_fail_over =
             [](const ServerFailover::ResponseResult& result) { return !result || result->status == 503; }});
    return response ? response->body : response.error().message;
  }

  std::vector<ServerFailover::ResponseResult> nodes;
  bool single_endpoint = false;
  std::size_t requests = 0, closed = 0;
  std::vector<bool> stale_events;
  SteadyTime now{1h};
  ServerFailover failover{0, [this](bool all_stale) { stale_events.push_back(all_stale); }, [this] { return now; }};
};

TEST_F(FailoverTest, LeavesAStaleServerAndStaysWithACurrentOne) {
  nodes = {stale("1"), down(), current()};
  EXPECT_EQ(send_request(), "current");
  EXPECT_EQ(send_request(), "current");
  EXPECT_EQ(requests, 4u);
  EXPECT_THAT(stale_events, IsEmpty());
}

TEST_F(FailoverTest, ConnectsAgainToTheAddressOfALoadBalancer) {
  single_endpoint = true;
  nodes = {stale("1"), stale("1"), current()};
  EXPECT_EQ(send_request(), "current");
}

TEST_F(FailoverTest, TakesTheLatestStaleResponseAndSaysSoOnce) {
  nodes = {stale("1"), stale("3"), down()};
  EXPECT_EQ(send_request(), "3");
  EXPECT_EQ(send_request(), "3");
  EXPECT_EQ(requests, 4u) << "it does not search again at once";
  EXPECT_THAT(stale_events, ElementsAre(true));
  nodes[2] = current();
  now += 5s;
  EXPECT_EQ(send_request(), "current");
  EXPECT_THAT(stale_events, ElementsAre(true, false));
}

TEST_F(FailoverTest, SaysNothingIfAllAreStaleForSomeSeconds) {
  nodes = {current(), current()};
  send_request();
  nodes = {stale("1"), stale("2")};
  EXPECT_EQ(send_request(Kind::long_poll), "1");
  now += 5s;
  EXPECT_EQ(send_request(Kind::long_poll), "2");
  EXPECT_THAT(stale_events, IsEmpty());
  now += 5s;
  send_request(Kind::long_poll);
  EXPECT_THAT(stale_events, ElementsAre(true));
}

TEST_F(FailoverTest, RepeatsAChangeThatAStaleServerHasRefusedButNotOneThatItHasMade) {
  nodes = {stale("1"), current()};
  EXPECT_EQ(send_request(Kind::write), "1");
  nodes[0] = stale("1", 403);
  EXPECT_EQ(send_request(Kind::write), "current");
}

TEST_F(FailoverTest, RemembersRetryAfterOfAFailure) {
  nodes = {http::ClientResponse{.status = 503, .headers = {{"Retry-After", "7"}}, .body = "later"}, down()};
  EXPECT_EQ(send_request(), "later");
  now += 2s;
  EXPECT_EQ(failover.retry_after(), 5s);
  nodes[1] = current();
  EXPECT_EQ(send_request(), "current");
  EXPECT_EQ(failover.retry_after(), 0s);
}

}  // namespace
}  // namespace cc::api_client
