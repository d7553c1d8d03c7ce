#include "store/consensus/synchronized_clock.h"

#include <map>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace cc::consensus {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::IsEmpty;

// The monotonic clocks of two machines have nothing in common.
class MachineClock final : public Clock {
 public:
  explicit MachineClock(std::chrono::milliseconds uptime) : steady(uptime) {}
  SteadyTime now() const override { return steady; }
  Timestamp wall_time() const override { return Timestamp(1'800'000'000'000ms + shift); }

  SteadyTime steady;
  std::chrono::milliseconds shift{0};
};

class SynchronizedClockTest : public testing::Test {
 protected:
  struct Machine {
    explicit Machine(std::chrono::milliseconds uptime) : local(uptime) {}
    MachineClock local;
    SynchronizedClock clock{local};
  };

  // Nodes 1 to `count`.
  void form(int count) {
    std::vector<NodeId> members;
    for (int id = 1; id <= count; ++id) {
      members.emplace_back(id);
      nodes.try_emplace(id, id * 1h);
    }
    for (auto& [id, node] : nodes)
      node.clock.set_members(id, members);
  }
  void compare() {
    for (auto& [id, node] : nodes) {
      for (auto& [other, peer] : nodes)
        if (other != id) node.clock.on_pong(other, peer.clock.make_pong(node.clock.make_ping()));
    }
  }
  std::chrono::milliseconds ahead(int id) { return nodes.at(id).clock.wall_time() - Timestamp(1'800'000'000'000ms); }

  std::map<int, Machine> nodes;
};

TEST_F(SynchronizedClockTest, ObserversDoNotCorrectTheTime) {
  form(7);
  nodes.at(1).clock.set_members(1, {1, 2, 3, 4, 5, 6, 7}, {1, 2, 3});
  for (int observer = 4; observer <= 7; ++observer)
    nodes.at(observer).local.shift = 1h;
  compare();
  EXPECT_EQ(ahead(1), 0ms);
}

TEST_F(SynchronizedClockTest, CorrectsAClockThatAllOthersContradict) {
  form(3);
  nodes.at(2).local.shift = -2h;
  compare();
  EXPECT_EQ(ahead(1), 0ms);
  EXPECT_EQ(ahead(2), -SynchronizedClock::kSkewTolerance);
  EXPECT_EQ(ahead(3), 0ms);
  for (auto& [id, node] : nodes)
    EXPECT_THAT(node.clock.skews(), ElementsAre(ClockSkew{.node = 2, .offset = -2h})) << id;
}

TEST_F(SynchronizedClockTest, IgnoresAJumpOfTheOwnClockAtOnce) {
  form(5);
  compare();
  nodes.at(4).local.shift = 24h * 365;
  EXPECT_EQ(ahead(4), SynchronizedClock::kSkewTolerance);
  nodes.at(4).local.shift = 0ms;
  EXPECT_EQ(ahead(4), 0ms);
}

TEST_F(SynchronizedClockTest, FollowsTheOthersWhenAllAreSet) {
  form(3);
  compare();
  for (auto& [id, node] : nodes)
    node.local.shift = 1h;
  compare();
  for (auto& [id, node] : nodes) {
    EXPECT_EQ(ahead(id), 1h);
    EXPECT_THAT(node.clock.skews(), IsEmpty());
  }
}

TEST_F(SynchronizedClockTest, KeepsSmallDifferences) {
  form(3);
  nodes.at(3).local.shift = 900ms;
  compare();
  EXPECT_EQ(ahead(3), 900ms);
  EXPECT_THAT(nodes.at(3).clock.skews(), IsEmpty());
}

TEST_F(SynchronizedClockTest, CorrectsNothingWithoutAMajorityButReportsTheDifference) {
  form(2);
  nodes.at(1).local.shift = 1h;
  compare();
  EXPECT_EQ(ahead(1), 1h);
  EXPECT_EQ(ahead(2), 0ms);
  EXPECT_THAT(nodes.at(2).clock.skews(),
              ElementsAre(ClockSkew{.node = 2, .offset = -1h}, ClockSkew{.node = 1, .offset = 1h}));
  form(1);
  EXPECT_THAT(nodes.at(1).clock.skews(), IsEmpty()) << "a node that is no member does not count";
}

TEST_F(SynchronizedClockTest, APingThatWaitsBehindALongMessageMakesNoClockWrong) {
  form(2);
  nodes.at(2).local.shift = 800ms;
  compare();
  const std::string request = nodes.at(1).clock.make_ping();
  for (auto& [id, node] : nodes) {
    node.local.steady += 900ms;
    node.local.shift += 900ms;
  }
  nodes.at(1).clock.on_pong(2, nodes.at(2).clock.make_pong(request));
  EXPECT_THAT(nodes.at(1).clock.skews(), IsEmpty());
}

TEST_F(SynchronizedClockTest, IgnoresFieldsOfALaterRelease) {
  form(2);
  nodes.at(2).local.shift = 1h;
  const std::string unknown = "\xc0\x3e\x01";  // field 1000
  SynchronizedClock& clock = nodes.at(1).clock;
  clock.on_pong(2, nodes.at(2).clock.make_pong(clock.make_ping() + unknown) + unknown);
  EXPECT_THAT(clock.skews(), testing::Contains(ClockSkew{.node = 2, .offset = 1h}));
}

TEST_F(SynchronizedClockTest, IgnoresResponsesThatSayNothing) {
  form(3);
  nodes.at(1).local.shift = 1h;
  SynchronizedClock& clock = nodes.at(1).clock;
  const std::string request = clock.make_ping();
  const std::string response = nodes.at(2).clock.make_pong(request);
  nodes.at(1).local.steady += SynchronizedClock::kSkewTolerance;
  for (const int other : {2, 3}) {
    clock.on_pong(other, "");        // of a node that compares no clocks
    clock.on_pong(other, response);  // it was under way for too long
    clock.on_pong(other, std::string(16, '\xff'));
  }
  EXPECT_EQ(ahead(1), 1h);
  EXPECT_THAT(clock.skews(), IsEmpty());
  EXPECT_EQ(clock.make_pong(""), "");
}

}  // namespace
}  // namespace cc::consensus
