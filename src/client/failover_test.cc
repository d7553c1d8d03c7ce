#include "client/failover.h"

#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace cc::client {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::IsEmpty;

class FailoverTest : public testing::Test {
 protected:
  using Kind = Failover::Kind;

  static Failover::Answer current() { return http::ClientResponse{.status = 200, .headers = {}, .body = "current"}; }
  static Failover::Answer stale(const std::string& revision, unsigned status = 200) {
    return http::ClientResponse{
        .status = status, .headers = {{"X-Config-Stale", "true"}, {"X-Config-Revision", revision}}, .body = revision};
  }
  static Failover::Answer down() { return fail(Code::unavailable, "down"); }

  // Returns the body or the error. With one address, each connection reaches the next node.
  std::string ask(Kind kind = Kind::read) {
    const auto answer_of_node = [&](bool) {
      ++requests;
      return nodes[one_address ? closed % nodes.size() : failover.in_use(nodes.size())];
    };
    const auto answer =
        failover.ask(kind, one_address ? 1 : nodes.size(),
                     {.send = answer_of_node,
                      .close = [&] { ++closed; },
                      .has_failed = [](const Failover::Answer& of) { return !of || of->status == 503; }});
    return answer ? answer->body : answer.error().message;
  }

  std::vector<Failover::Answer> nodes;
  bool one_address = false;
  std::size_t requests = 0, closed = 0;
  std::vector<bool> told;
  Mono now{1h};
  Failover failover{0, [this](bool all_stale) { told.push_back(all_stale); }, [this] { return now; }};
};

TEST_F(FailoverTest, LeavesAStaleServerAndStaysWithACurrentOne) {
  nodes = {stale("1"), down(), current()};
  EXPECT_EQ(ask(), "current");
  EXPECT_EQ(ask(), "current");
  EXPECT_EQ(requests, 4u);
  EXPECT_THAT(told, IsEmpty());
}

TEST_F(FailoverTest, ConnectsAgainToTheAddressOfALoadBalancer) {
  one_address = true;
  nodes = {stale("1"), stale("1"), current()};
  EXPECT_EQ(ask(), "current");
}

TEST_F(FailoverTest, TakesTheNewestStaleResponseAndSaysSoOnce) {
  nodes = {stale("1"), stale("3"), down()};
  EXPECT_EQ(ask(), "3");
  EXPECT_EQ(ask(), "3");
  EXPECT_EQ(requests, 4u) << "it does not search again at once";
  EXPECT_THAT(told, ElementsAre(true));
  nodes[2] = current();
  now += 5s;
  EXPECT_EQ(ask(), "current");
  EXPECT_THAT(told, ElementsAre(true, false));
}

TEST_F(FailoverTest, SaysNothingIfAllAreStaleForSomeSeconds) {
  nodes = {current(), current()};
  ask();
  nodes = {stale("1"), stale("2")};
  EXPECT_EQ(ask(Kind::long_poll), "1");
  now += 5s;
  EXPECT_EQ(ask(Kind::long_poll), "2");
  EXPECT_THAT(told, IsEmpty());
  now += 5s;
  ask(Kind::long_poll);
  EXPECT_THAT(told, ElementsAre(true));
}

TEST_F(FailoverTest, RepeatsAChangeThatAStaleServerHasRefusedButNotOneThatItHasMade) {
  nodes = {stale("1"), current()};
  EXPECT_EQ(ask(Kind::change), "1");
  nodes[0] = stale("1", 403);
  EXPECT_EQ(ask(Kind::change), "current");
}

TEST_F(FailoverTest, RemembersRetryAfterOfAFailure) {
  nodes = {http::ClientResponse{.status = 503, .headers = {{"Retry-After", "7"}}, .body = "later"}, down()};
  EXPECT_EQ(ask(), "later");
  now += 2s;
  EXPECT_EQ(failover.retry_after(), 5s);
  nodes[1] = current();
  EXPECT_EQ(ask(), "current");
  EXPECT_EQ(failover.retry_after(), 0s);
}

}  // namespace
}  // namespace cc::client
