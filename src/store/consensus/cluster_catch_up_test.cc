// Nodes that come back, or whose clocks are wrong: what they know about themselves.
#include <algorithm>
#include <atomic>
#include <chrono>
#include <functional>
#include <future>
#include <map>
#include <memory>
#include <thread>

#include "store/consensus/cluster_fixture.h"

namespace cc::consensus {
namespace {

using namespace std::chrono_literals;

class CatchUpTest : public ClusterTest {
 protected:
  // Starts the node again. Its log thread calls `before_apply` with each command.
  void start_slowly(NodeNumber id, std::function<void(std::string_view)> before_apply) {
    Node& node = nodes[id];
    node.state_machine = std::make_unique<FakeStateMachine>(temp_dir.path() / fmt::format("{}.state", id));
    node.state_machine->on_apply = [before_apply](std::string_view command) -> Result<> {
      before_apply(command);
      return {};
    };
    node.options.election_timeout = 2s;  // it has five of these to find the leader, also on a busy machine
    node.log = open_log(node.options, *node.state_machine);
    ASSERT_TRUE(node.log);
  }
  bool is_stale(NodeNumber id) { return log(id).is_local_read_stale() && log(id).status().stale; }
};

TEST_F(CatchUpTest, ReturningNodeIsStaleUntilItHasWhatItMissed) {
  configure_cluster(3);
  start_all();
  const NodeNumber back = find_follower();
  stop(back);
  ASSERT_TRUE(propose_async(log(wait_for_leader()), "missed").get());
  std::promise<void> can_apply;
  start_slowly(back, [allowed = can_apply.get_future().share()](std::string_view command) {
    if (command == "missed") allowed.wait();
  });
  EXPECT_TRUE(eventually([&] { return !log(back).status().leader_id.empty(); }));
  EXPECT_TRUE(is_stale(back)) << "it has found the leader, but does not have its data";
  EXPECT_TRUE(log(back).status().catching_up);
  can_apply.set_value();
  EXPECT_TRUE(eventually([&] { return !is_stale(back) && !log(back).status().catching_up; }));
  ASSERT_TRUE(log(back).flush());
  EXPECT_TRUE(command_counts(back).contains("missed"));
}

TEST_F(CatchUpTest, ReturningNodeThatAppliesSlowlyDoesNotServeAsIfThereWereNoLeader) {
  configure_cluster(3);
  start_all();
  const NodeNumber back = find_follower();
  stop(back);
  ASSERT_TRUE(propose_async(log(wait_for_leader()), "missed").get());
  const auto applying = std::make_shared<std::atomic<int>>(0);
  std::promise<void> can_apply_first, can_apply_second;
  start_slowly(back, [applying, first = can_apply_first.get_future().share(),
                      second = can_apply_second.get_future().share()](std::string_view command) {
    if (command != "missed" && command != "missed too") return;
    (++*applying == 1 ? first : second).wait();
  });
  EXPECT_TRUE(eventually([&] { return *applying == 1; }));
  EXPECT_TRUE(propose_async(log(wait_for_leader()), "missed too").get());
  // The fault: longer than it looks for a leader.
  std::this_thread::sleep_for(6 * nodes[back].options.election_timeout);
  can_apply_first.set_value();
  EXPECT_TRUE(eventually([&] { return *applying == 2; }));
  EXPECT_TRUE(log(back).status().catching_up);
  can_apply_second.set_value();
  EXPECT_TRUE(eventually([&] { return !is_stale(back) && !log(back).status().catching_up; }));
}

TEST_F(CatchUpTest, NodeWithoutALeaderServesAfterAWhile) {
  configure_cluster(3);
  start_all();
  ASSERT_TRUE(propose_async(log(wait_for_leader()), "old").get());
  const NodeNumber back = find_follower();
  ASSERT_TRUE(read_barrier(back));
  for (auto& [id, node] : nodes)
    stop(id);
  start(back);
  EXPECT_TRUE(eventually([&] { return !log(back).status().catching_up; }));
  EXPECT_TRUE(is_stale(back));
  start_all();
  EXPECT_TRUE(eventually([&] { return !is_stale(back); }));
}

TEST_F(CatchUpTest, NodeThatReachesAMajorityIsNotReadyWithoutALeader) {
  configure_cluster(3);
  start_all();
  ASSERT_TRUE(propose_async(log(wait_for_leader()), "old").get());
  for (auto& [id, node] : nodes)
    ASSERT_TRUE(read_barrier(id));
  for (auto& [id, node] : nodes)
    stop(id);
  // The fault: node 1 reaches node 2, but gets no messages, because it does not listen at its address.
  nodes[1].options.listen_address = reserve_loopback_endpoint();
  nodes[2].options.encryption_public_key = "a";
  start(2);
  const auto is_connected = [&] {
    return std::ranges::count(log(1).status().members, "a", &Status::MemberStatus::encryption_public_key) == 1;
  };
  // On a busy machine it may give up before it is connected. Then it starts again, with twice the time.
  while (true) {
    start(1);
    ASSERT_TRUE(eventually(is_connected));
    if (log(1).status().catching_up) break;
    stop(1);
    ASSERT_LT(nodes[1].options.election_timeout *= 2, kRequestTimeout);
  }
  std::this_thread::sleep_for(6 * nodes[1].options.election_timeout);  // longer than it looks for a leader
  EXPECT_TRUE(log(1).status().catching_up || !is_connected());
}

TEST_F(CatchUpTest, SingleNodeNeverWaits) {
  configure_cluster(1);
  nodes[1].options.cluster_secret.clear();
  start_all();
  EXPECT_FALSE(log(1).status().catching_up);
  EXPECT_TRUE(eventually([&] { return !is_stale(1); }));
}

// --- clocks ---

class ShiftedClock final : public Clock {
 public:
  SteadyTime now() const override { return system_.now(); }
  Timestamp wall_time() const override { return system_.wall_time() + shift.load(); }

  std::atomic<std::chrono::milliseconds> shift{0ms};

 private:
  SystemClock system_;
};

class ClockSkewTest : public ClusterTest {
 protected:
  ClockSkewTest() {
    configure_cluster(3);
    for (auto& [id, node] : nodes)
      node.options.clock = &clocks[id].synchronized;
  }
  ~ClockSkewTest() override { nodes.clear(); }  // the logs use the clocks

  struct NodeClock {
    ShiftedClock local;
    SynchronizedClock synchronized{local};
  };
  std::map<NodeNumber, NodeClock> clocks;
};

TEST_F(ClockSkewTest, AllNodesReportTheWrongClockAndItsNodeCorrectsIt) {
  start_all();
  clocks[2].local.shift = -2h;
  for (NodeNumber id = 1; id <= 3; ++id) {
    EXPECT_TRUE(eventually([&] {
      const auto skews = log(id).status().clock_skews;
      return skews.size() == 1 && skews.front().node == 2 && skews.front().offset < -1h;
    })) << id;
    EXPECT_LT(std::chrono::abs(clocks[id].synchronized.wall_time() - SystemClock().wall_time()), 1min) << id;
  }
  clocks[2].local.shift = 0ms;
  for (NodeNumber id = 1; id <= 3; ++id)
    EXPECT_TRUE(eventually([&] { return log(id).status().clock_skews.empty(); })) << id;
}

TEST_F(ClockSkewTest, LeaderDecidesAboutTheTimeOfCommandsOfOtherNodes) {
  start_all();
  EXPECT_TRUE(eventually([&] {
    const auto response = propose_async(log(find_follower()), "late").get();
    return response && *response == "did on time";
  }));
}

}  // namespace
}  // namespace cc::consensus
