#include "store/consensus/read_lease.h"

#include <algorithm>
#include <array>
#include <deque>
#include <utility>

#include <gtest/gtest.h>

#include "store/consensus/leaderless_timer.h"
#include "store/consensus/messages.h"

namespace cc::consensus {
namespace {

using namespace std::chrono_literals;

// Nodes 0, 1 and 2 are the voters, and 0 leads; 3 and 4 are the observers of another site. Time is simulated.
class TwoSites : public testing::Test {
 protected:
  static constexpr std::size_t kNodes = 5;
  static constexpr auto kTimeout = 700ms;  // of the voters' site

  struct Simulated {
    std::shared_ptr<PropagationTracker> propagated = std::make_shared<PropagationTracker>([] {});
    std::optional<ReadLease> read_lease;
    Index delivered = 1;
    bool hangs = false, slow = false, closed = false;
    std::chrono::milliseconds link{1};  // what this node adds to the time of each message from or to it
    std::chrono::milliseconds disk{0};  // further delay of entries
    std::deque<std::pair<SteadyTime, Index>> entries;
    std::array<std::deque<std::pair<SteadyTime, std::string>>, kNodes> reports;  // by sender
    std::deque<std::pair<std::size_t, ProgressReport>> arrived;                  // not seen by the log thread yet
    std::size_t sent = 0;
  };

  TwoSites() {
    for (std::size_t self = 0; self < kNodes; ++self) {
      nodes[self].read_lease.emplace(
          nodes[self].propagated, [this, self](const NodeId& to, const ProgressReport& report) {
            Simulated& other = nodes[to.to_number_or_zero() - 1];
            other.reports[self].emplace_back(clock.now() + delay(self, to.to_number_or_zero() - 1), encode(report));
            ++nodes[self].sent;
          });
      std::vector<ReadLease::PeerInfo> others;
      for (std::size_t other = 0; other < kNodes; ++other) {
        if (other != self)
          others.push_back(
              {.node = name(other), .same_site = is_voter(other) == is_voter(self), .is_voter = is_voter(other)});
      }
      nodes[self].read_lease->set_peers(others, ReadLease::lease_duration(Options(), is_voter(self)));
    }
    pass(1s);
  }

  static bool is_voter(std::size_t node) { return node < 3; }
  static NodeId name(std::size_t node) { return static_cast<int>(node) + 1; }
  std::chrono::milliseconds delay(std::size_t from, std::size_t to) const {
    return nodes[from].link + nodes[to].link + (is_voter(from) == is_voter(to) ? 0ms : 100ms);
  }
  bool current(std::size_t node) const { return nodes[node].read_lease->is_up_to_date(clock); }

  Index commit() {
    ++committed;
    for (std::size_t node = 0; node < kNodes; ++node)
      nodes[node].entries.emplace_back(clock.now() + (node == 0 ? 0ms : delay(0, node)) + nodes[node].disk, committed);
    if (nodes[0].disk == 0ms) nodes[0].delivered = committed;
    return committed;
  }
  bool is_left_behind(std::size_t node) const { return nodes[node].read_lease->is_persistently_stale(clock.now()); }

  void pass(std::chrono::milliseconds time) {
    for (; time > 0ms; --time) {
      clock.advance(1ms);
      for (std::size_t self = 0; self < kNodes; ++self) {
        receive(self);
        if (!nodes[self].hangs) run(self);
      }
    }
  }

  void receive(std::size_t self) {
    Simulated& node = nodes[self];
    for (std::size_t from = 0; from < kNodes; ++from) {
      for (auto& queue = node.reports[from]; !queue.empty() && queue.front().first <= clock.now(); queue.pop_front()) {
        node.arrived.emplace_back(from, std::get<ProgressReport>(decode_message(queue.front().second).value().content));
        node.read_lease->record_report_arrival(name(from), node.arrived.back().second, clock.now());
      }
    }
  }

  void run(std::size_t self) {
    Simulated& node = nodes[self];
    const SteadyTime now = clock.now();
    if (node.closed) {  // as in Replica, messages are dropped
      node.arrived.clear();
      return node.read_lease->update({.log_closed = true}, now);
    }
    for (; !node.entries.empty() && node.entries.front().first <= now; node.entries.pop_front())
      node.delivered = node.entries.front().second;
    for (const auto& [from, report] : std::exchange(node.arrived, {}))
      node.read_lease->on_report(name(from), report, now);
    node.read_lease->update({.delivered_index = node.delivered,
                             .visible_index = node.delivered,
                             .leader = self == 0 ? NodeId() : name(0),
                             .is_leader = self == 0,
                             .is_voter = is_voter(self),
                             .term = 1,
                             .commit_index = self == 0 ? committed : 0,
                             .slow = node.slow},
                            now);
  }

  // The time from a commit until a client of this node may be told of it.
  std::chrono::milliseconds propagation_time(std::size_t node) {
    const Index index = commit();
    std::chrono::milliseconds elapsed{};
    for (; nodes[node].delivered < index; ++elapsed)
      pass(1ms);
    bool acknowledged = false;
    nodes[node].propagated->notify_when_reached(index, [&] { acknowledged = true; });
    const SteadyTime started_at = clock.now();
    while (!acknowledged)
      pass(1ms);
    return elapsed + std::chrono::ceil<std::chrono::milliseconds>(clock.now() - started_at);
  }

  ManualClock clock;
  Index committed = 1;
  std::array<Simulated, kNodes> nodes;
};

TEST_F(TwoSites, WaitsForASlowNodeOfTheSite) {
  nodes[2].disk = 200ms;
  EXPECT_GE(propagation_time(0), 200ms);
  EXPECT_EQ(nodes[2].delivered, committed);
  EXPECT_TRUE(current(2));
  nodes[4].disk = 200ms;
  EXPECT_GE(propagation_time(3), 300ms);
  EXPECT_EQ(nodes[4].delivered, committed);
}

TEST_F(TwoSites, NeverWaitsForAnotherSite) {
  nodes[3].hangs = true;
  nodes[4].disk = 300ms;
  EXPECT_LE(propagation_time(0), 5ms);
}

TEST_F(TwoSites, TellsASiteWithoutAskingTheLeader) {
  nodes[2].hangs = true;
  EXPECT_LE(propagation_time(3), 110ms);
  EXPECT_TRUE(current(3) && current(4));
}

TEST_F(TwoSites, WaitsOnceForANodeThatHangs) {
  nodes[2].hangs = true;
  EXPECT_LE(propagation_time(0), kTimeout + 1ms);
  EXPECT_FALSE(current(2));
  EXPECT_TRUE(current(0) && current(1));
  EXPECT_LE(propagation_time(0), 5ms);

  nodes[2].hangs = false;
  pass(200ms);
  EXPECT_TRUE(current(2));
  nodes[2].disk = 100ms;
  EXPECT_GE(propagation_time(0), 100ms) << "it is waited for again";
}

TEST_F(TwoSites, DoesNotWaitForAClosedConnection) {
  nodes[2].hangs = true;
  pass(5ms);
  nodes[0].read_lease->on_disconnected(name(2));
  EXPECT_LE(propagation_time(0), 5ms);
}

TEST_F(TwoSites, NodeThatReopensItsLogIsNotCurrentWithoutWhatWasSettledMeanwhile) {
  nodes[2].disk = 300ms;
  nodes[2].closed = true;
  pass(110ms);
  EXPECT_LE(propagation_time(0), 5ms);
  nodes[2].closed = false;
  for (; nodes[2].delivered < committed; pass(1ms))
    ASSERT_FALSE(current(2));
  pass(kTimeout);
  EXPECT_TRUE(current(2));
}

TEST_F(TwoSites, NodeThatReopensItsLogWaitsForThoseThatItCouldNotHear) {
  nodes[2].closed = true;
  pass(2 * kTimeout + 20ms);  // between two reports
  nodes[2].closed = false;
  nodes[1].disk = 200ms;
  propagation_time(2);
  EXPECT_EQ(nodes[1].delivered, committed);
}

TEST_F(TwoSites, OnlyTheNodeWithTheSlowLinkIsNotCurrent) {
  nodes[2].link = 1s;
  pass(3s);
  EXPECT_FALSE(current(2));
  EXPECT_TRUE(current(0) && current(1));
  EXPECT_FALSE(is_left_behind(2));
  pass(5s);
  EXPECT_TRUE(is_left_behind(2));
}

TEST_F(TwoSites, LeaderThatLacksWhatItsFollowersHaveIsNotCurrent) {
  nodes[0].disk = 1min;
  EXPECT_LE(propagation_time(1), kTimeout + 5ms);
  EXPECT_FALSE(current(0));
  pass(6s);
  EXPECT_TRUE(current(1) && current(2)) << "it still tells them what is committed";
  EXPECT_TRUE(is_left_behind(0));
}

TEST_F(TwoSites, LeaderIsNotConfirmedByOldReports) {
  nodes[0].link = 400ms;
  pass(3s);
  EXPECT_FALSE(current(0)) << "its followers may have elected another since";
}

TEST_F(TwoSites, SlowNodeIsNeitherCurrentNorWaitedFor) {
  nodes[2].disk = 200ms;
  nodes[2].slow = true;
  pass(5ms);
  EXPECT_FALSE(current(2));
  EXPECT_LE(propagation_time(0), 5ms);
  nodes[2].slow = false;
  pass(500ms);
  EXPECT_TRUE(current(2));
}

TEST_F(TwoSites, NodeWhoseLogThreadHangsKnowsThatItIsLeftBehind) {
  nodes[2].hangs = true;
  pass(4s);
  EXPECT_FALSE(is_left_behind(2));
  pass(2s);
  EXPECT_TRUE(is_left_behind(2));
  nodes[0].hangs = true;
  pass(2s);
  EXPECT_FALSE(is_left_behind(2)) << "no other node is current any more";
}

TEST_F(TwoSites, KeepsTheClientsOfASiteThatIsSlowAsAWhole) {
  nodes[3].disk = nodes[4].disk = 1min;
  commit();
  pass(12s);
  EXPECT_FALSE(current(3) || current(4));
  EXPECT_FALSE(is_left_behind(3) || is_left_behind(4));
}

TEST_F(TwoSites, ReportsEachDeliveryOnlyToNodesThatWait) {
  nodes[1].sent = 0;
  for (int i = 0; i < 1000; ++i) {
    commit();
    pass(1ms);
  }
  EXPECT_LE(nodes[1].sent, 22U);
}

TEST(Settling, CostsASingleNodeNothing) {
  const auto propagated = std::make_shared<PropagationTracker>([] { FAIL(); });
  ReadLease read_lease(propagated, [](const NodeId&, const ProgressReport&) { FAIL(); });
  const ManualClock clock;
  read_lease.update(
      {.delivered_index = 7, .visible_index = 7, .is_leader = true, .is_voter = true, .term = 1, .commit_index = 7},
      clock.now());
  EXPECT_EQ(propagated->site_propagated_index(), PropagationTracker::kAllPropagated);
  EXPECT_TRUE(read_lease.is_up_to_date(clock));
}

TEST(Settling, LeaseSpansSeveralHeartbeatsAndIsShortDespiteALongElectionTimeout) {
  const auto lease = [](std::chrono::milliseconds election_timeout, std::chrono::milliseconds heartbeat_interval) {
    Options options;
    options.election_timeout = election_timeout;
    options.heartbeat_interval = heartbeat_interval;
    return ReadLease::lease_duration(options, true);
  };
  EXPECT_EQ(lease(1s, 100ms), 500ms);
  EXPECT_EQ(lease(1s, 500ms), 1500ms);
  EXPECT_EQ(lease(1min, 100ms), 2s);
}

TEST(Leaderless, WaitsForAnElectionOnlyIfItCanSucceed) {
  LeaderlessTimer leaderless(1s);
  const SteadyTime contact = SteadyTime() + 1h;
  SteadyTime now = contact;
  const auto is_hopeless_after = [&](std::chrono::milliseconds time, bool can_reach_quorum) {
    for (const SteadyTime end = now + time; now < end; now += 25ms)
      leaderless.update(contact, can_reach_quorum, now);
    return leaderless.has_expired();
  };
  EXPECT_FALSE(is_hopeless_after(900ms, false));
  EXPECT_TRUE(is_hopeless_after(1min, false));
  EXPECT_FALSE(is_hopeless_after(3s, true)) << "the other nodes are back, and elect a leader";
  EXPECT_TRUE(is_hopeless_after(2s, true));
  leaderless.update(now, false, now);
  EXPECT_FALSE(leaderless.has_expired());
  leaderless.update(now, false, now + 1min);
  EXPECT_FALSE(leaderless.has_expired()) << "this process was stopped";
}

}  // namespace
}  // namespace cc::consensus
