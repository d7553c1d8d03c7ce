#include "store/consensus/group_clock.h"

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
  explicit MachineClock(std::chrono::milliseconds uptime) : mono(uptime) {}
  Mono now() const override { return mono; }
  Wall wall() const override { return Wall(1'800'000'000'000ms + shift); }

  Mono mono;
  std::chrono::milliseconds shift{0};
};

class GroupClockTest : public testing::Test {
 protected:
  struct Machine {
    explicit Machine(std::chrono::milliseconds uptime) : own(uptime) {}
    MachineClock own;
    GroupClock clock{own};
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
      for (auto& [other, its] : nodes)
        if (other != id) node.clock.pong_received(other, its.clock.pong(node.clock.ping()));
    }
  }
  std::chrono::milliseconds ahead(int id) { return nodes.at(id).clock.wall() - Wall(1'800'000'000'000ms); }

  std::map<int, Machine> nodes;
};

TEST_F(GroupClockTest, ObserversDoNotCorrectTheTime) {
  form(7);
  nodes.at(1).clock.set_members(1, {1, 2, 3, 4, 5, 6, 7}, {1, 2, 3});
  for (int observer = 4; observer <= 7; ++observer)
    nodes.at(observer).own.shift = 1h;
  compare();
  EXPECT_EQ(ahead(1), 0ms);
}

TEST_F(GroupClockTest, CorrectsAClockThatAllOthersContradict) {
  form(3);
  nodes.at(2).own.shift = -2h;
  compare();
  EXPECT_EQ(ahead(1), 0ms);
  EXPECT_EQ(ahead(2), -GroupClock::kTolerance);
  EXPECT_EQ(ahead(3), 0ms);
  for (auto& [id, node] : nodes)
    EXPECT_THAT(node.clock.differences(), ElementsAre(ClockDifference{.node = 2, .ahead = -2h})) << id;
}

TEST_F(GroupClockTest, IgnoresAJumpOfTheOwnClockAtOnce) {
  form(5);
  compare();
  nodes.at(4).own.shift = 24h * 365;
  EXPECT_EQ(ahead(4), GroupClock::kTolerance);
  nodes.at(4).own.shift = 0ms;
  EXPECT_EQ(ahead(4), 0ms);
}

TEST_F(GroupClockTest, FollowsTheOthersWhenAllAreSet) {
  form(3);
  compare();
  for (auto& [id, node] : nodes)
    node.own.shift = 1h;
  compare();
  for (auto& [id, node] : nodes) {
    EXPECT_EQ(ahead(id), 1h);
    EXPECT_THAT(node.clock.differences(), IsEmpty());
  }
}

TEST_F(GroupClockTest, KeepsSmallDifferences) {
  form(3);
  nodes.at(3).own.shift = 900ms;
  compare();
  EXPECT_EQ(ahead(3), 900ms);
  EXPECT_THAT(nodes.at(3).clock.differences(), IsEmpty());
}

TEST_F(GroupClockTest, CorrectsNothingWithoutAMajorityButReportsTheDifference) {
  form(2);
  nodes.at(1).own.shift = 1h;
  compare();
  EXPECT_EQ(ahead(1), 1h);
  EXPECT_EQ(ahead(2), 0ms);
  EXPECT_THAT(nodes.at(2).clock.differences(),
              ElementsAre(ClockDifference{.node = 2, .ahead = -1h}, ClockDifference{.node = 1, .ahead = 1h}));
  form(1);
  EXPECT_THAT(nodes.at(1).clock.differences(), IsEmpty()) << "a node that is no member does not count";
}

TEST_F(GroupClockTest, APingThatWaitsBehindALongMessageMakesNoClockWrong) {
  form(2);
  nodes.at(2).own.shift = 800ms;
  compare();
  const std::string request = nodes.at(1).clock.ping();
  for (auto& [id, node] : nodes) {
    node.own.mono += 900ms;
    node.own.shift += 900ms;
  }
  nodes.at(1).clock.pong_received(2, nodes.at(2).clock.pong(request));
  EXPECT_THAT(nodes.at(1).clock.differences(), IsEmpty());
}

TEST_F(GroupClockTest, IgnoresFieldsOfALaterRelease) {
  form(2);
  nodes.at(2).own.shift = 1h;
  const std::string unknown = "\xc0\x3e\x01";  // field 1000
  GroupClock& clock = nodes.at(1).clock;
  clock.pong_received(2, nodes.at(2).clock.pong(clock.ping() + unknown) + unknown);
  EXPECT_THAT(clock.differences(), testing::Contains(ClockDifference{.node = 2, .ahead = 1h}));
}

TEST_F(GroupClockTest, IgnoresResponsesThatSayNothing) {
  form(3);
  nodes.at(1).own.shift = 1h;
  GroupClock& clock = nodes.at(1).clock;
  const std::string request = clock.ping();
  const std::string response = nodes.at(2).clock.pong(request);
  nodes.at(1).own.mono += GroupClock::kTolerance;
  for (const int other : {2, 3}) {
    clock.pong_received(other, "");        // of a node that compares no clocks
    clock.pong_received(other, response);  // it was under way for too long
    clock.pong_received(other, std::string(16, '\xff'));
  }
  EXPECT_EQ(ahead(1), 1h);
  EXPECT_THAT(clock.differences(), IsEmpty());
  EXPECT_EQ(clock.pong(""), "");
}

}  // namespace
}  // namespace cc::consensus
