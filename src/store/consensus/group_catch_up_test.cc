// Nodes that come back, or whose clocks are wrong: what they know about themselves.
#include <algorithm>
#include <atomic>
#include <chrono>
#include <functional>
#include <future>
#include <map>
#include <memory>
#include <thread>

#include "store/consensus/group_fixture.h"

namespace cc::consensus {
namespace {

using namespace std::chrono_literals;

class CatchUpTest : public GroupTest {
 protected:
  // Starts the node again. Its log thread calls `before_apply` with each command.
  void start_slowly(Number id, std::function<void(std::string_view)> before_apply) {
    Node& node = nodes[id];
    node.machine = std::make_unique<FakeStateMachine>(folder.path() / fmt::format("{}.state", id));
    node.machine->on_apply = [before_apply](std::string_view command) -> Result<> {
      before_apply(command);
      return {};
    };
    node.options.election_timeout = 2s;  // it has five of these to find the leader, also on a busy machine
    node.log = opened(node.options, *node.machine);
    ASSERT_TRUE(node.log);
  }
  bool is_stale(Number id) { return log(id).stale() && log(id).status().stale; }
};

TEST_F(CatchUpTest, ReturningNodeIsStaleUntilItHasWhatItMissed) {
  found(3);
  start_all();
  const Number back = a_follower();
  stop(back);
  ASSERT_TRUE(ask(log(wait_for_leader()), "missed").get());
  std::promise<void> may_apply;
  start_slowly(back, [allowed = may_apply.get_future().share()](std::string_view command) {
    if (command == "missed") allowed.wait();
  });
  EXPECT_TRUE(eventually([&] { return !log(back).status().leader_id.empty(); }));
  EXPECT_TRUE(is_stale(back)) << "it has found the leader, but does not have its data";
  EXPECT_TRUE(log(back).status().catching_up);
  may_apply.set_value();
  EXPECT_TRUE(eventually([&] { return !is_stale(back) && !log(back).status().catching_up; }));
  ASSERT_TRUE(log(back).flush());
  EXPECT_TRUE(commands(back).contains("missed"));
}

TEST_F(CatchUpTest, ReturningNodeThatAppliesSlowlyDoesNotServeAsIfThereWereNoLeader) {
  found(3);
  start_all();
  const Number back = a_follower();
  stop(back);
  ASSERT_TRUE(ask(log(wait_for_leader()), "missed").get());
  const auto applying = std::make_shared<std::atomic<int>>(0);
  std::promise<void> may_apply_first, may_apply_second;
  start_slowly(back, [applying, first = may_apply_first.get_future().share(),
                      second = may_apply_second.get_future().share()](std::string_view command) {
    if (command != "missed" && command != "missed too") return;
    (++*applying == 1 ? first : second).wait();
  });
  EXPECT_TRUE(eventually([&] { return *applying == 1; }));
  EXPECT_TRUE(ask(log(wait_for_leader()), "missed too").get());
  std::this_thread::sleep_for(6 *
                              nodes[back].options.election_timeout);  // the fault: longer than it looks for a leader
  may_apply_first.set_value();
  EXPECT_TRUE(eventually([&] { return *applying == 2; }));
  EXPECT_TRUE(log(back).status().catching_up);
  may_apply_second.set_value();
  EXPECT_TRUE(eventually([&] { return !is_stale(back) && !log(back).status().catching_up; }));
}

TEST_F(CatchUpTest, NodeWithoutALeaderServesAfterAWhile) {
  found(3);
  start_all();
  ASSERT_TRUE(ask(log(wait_for_leader()), "old").get());
  const Number back = a_follower();
  ASSERT_TRUE(barrier(back));
  for (auto& [id, node] : nodes)
    stop(id);
  start(back);
  EXPECT_TRUE(eventually([&] { return !log(back).status().catching_up; }));
  EXPECT_TRUE(is_stale(back));
  start_all();
  EXPECT_TRUE(eventually([&] { return !is_stale(back); }));
}

TEST_F(CatchUpTest, NodeThatReachesAMajorityIsNotReadyWithoutALeader) {
  found(3);
  start_all();
  ASSERT_TRUE(ask(log(wait_for_leader()), "old").get());
  for (auto& [id, node] : nodes)
    ASSERT_TRUE(barrier(id));
  for (auto& [id, node] : nodes)
    stop(id);
  // The fault: node 1 reaches node 2, but gets no messages, because it does not listen at its address.
  nodes[1].options.listen = free_address();
  nodes[2].options.settings_id = "a";
  start(2);
  const auto is_connected = [&] {
    return std::ranges::count(log(1).status().servers, "a", &Status::Server::settings_id) == 1;
  };
  // On a busy machine it may give up before it is connected. Then it starts again, with twice the time.
  while (true) {
    start(1);
    ASSERT_TRUE(eventually(is_connected));
    if (log(1).status().catching_up) break;
    stop(1);
    ASSERT_LT(nodes[1].options.election_timeout *= 2, kTimeout);
  }
  std::this_thread::sleep_for(6 * nodes[1].options.election_timeout);  // longer than it looks for a leader
  EXPECT_TRUE(log(1).status().catching_up || !is_connected());
}

TEST_F(CatchUpTest, SingleNodeNeverWaits) {
  found(1);
  nodes[1].options.secret.clear();
  start_all();
  EXPECT_FALSE(log(1).status().catching_up);
  EXPECT_TRUE(eventually([&] { return !is_stale(1); }));
}

// --- clocks ---

class ShiftedClock final : public Clock {
 public:
  Mono now() const override { return system_.now(); }
  Wall wall() const override { return system_.wall() + shift.load(); }

  std::atomic<std::chrono::milliseconds> shift{0ms};

 private:
  SystemClock system_;
};

class ClocksOfAGroupTest : public GroupTest {
 protected:
  ClocksOfAGroupTest() {
    found(3);
    for (auto& [id, node] : nodes)
      node.options.clock = &clocks[id].of_group;
  }
  ~ClocksOfAGroupTest() override { nodes.clear(); }  // the logs use the clocks

  struct NodeClock {
    ShiftedClock own;
    GroupClock of_group{own};
  };
  std::map<Number, NodeClock> clocks;
};

TEST_F(ClocksOfAGroupTest, AllNodesReportTheWrongClockAndItsNodeCorrectsIt) {
  start_all();
  clocks[2].own.shift = -2h;
  for (Number id = 1; id <= 3; ++id) {
    EXPECT_TRUE(eventually([&] {
      const auto wrong = log(id).status().clocks;
      return wrong.size() == 1 && wrong.front().node == 2 && wrong.front().ahead < -1h;
    })) << id;
    EXPECT_LT(std::chrono::abs(clocks[id].of_group.wall() - SystemClock().wall()), 1min) << id;
  }
  clocks[2].own.shift = 0ms;
  for (Number id = 1; id <= 3; ++id)
    EXPECT_TRUE(eventually([&] { return log(id).status().clocks.empty(); })) << id;
}

TEST_F(ClocksOfAGroupTest, LeaderDecidesAboutTheTimeOfCommandsOfOtherNodes) {
  start_all();
  EXPECT_TRUE(eventually([&] {
    const auto answer = ask(log(a_follower()), "late").get();
    return answer && *answer == "did on time";
  }));
}

}  // namespace
}  // namespace cc::consensus
