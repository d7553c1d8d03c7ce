#include "cli/servers/cluster/member_plan.h"

#include <initializer_list>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace cc::cli {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

// Node 1 answers the command.
contract::Group voters_led_by(int leader, int count) {
  contract::Group group{.node_id = 1, .leader_id = leader};
  for (int node = 1; node <= count; ++node) {
    group.members.push_back({.node = node,
                             .address = fmt::format("host{}:1", node),
                             .membership = "voter",
                             .leads = node == leader,
                             .reachable = true,
                             .match = 5000,
                             .behind = 0});
  }
  return group;
}

WantedMembers wanted_voters(std::initializer_list<int> nodes) {
  WantedMembers wanted;
  for (const int node : nodes)
    wanted.listed.push_back({.node = node, .address = fmt::format("host{}:1", node)});
  return wanted;
}

std::vector<std::string> steps_of(contract::Group group, const WantedMembers& wanted) {
  const std::vector<std::string> names{"done", "wait", "add", "promote", "demote", "remove", "transfer"};
  std::vector<std::string> steps;
  for (;;) {
    const MemberStep step = next_step(group, wanted);
    if (step.kind == MemberStep::Kind::done) return steps;
    steps.push_back(fmt::format("{} {}{}", names.at(static_cast<std::size_t>(step.kind)), step.member.node, step.why));
    if (step.kind == MemberStep::Kind::wait) return steps;
    group = group_after(group, step);
  }
}

TEST(MemberPlan, HandsOverTheLeadershipBeforeTheLeaderLeaves) {
  EXPECT_THAT(steps_of(voters_led_by(4, 5), wanted_voters({1, 2, 3})),
              ElementsAre("remove 5", "transfer 1", "remove 4"));
}

TEST(MemberPlan, RemovesSilentNodesFirstAndTheAnsweringNodeLast) {
  auto group = voters_led_by(2, 4);
  group.members[3].reachable = false;
  EXPECT_THAT(steps_of(group, wanted_voters({2})), ElementsAre("remove 4", "remove 3", "remove 1"));
}

TEST(MemberPlan, TakesNoVoteIfThoseThatStayAreNoMajority) {
  auto group = voters_led_by(1, 7);
  group.members[1].reachable = false;
  group.members[2].behind = 4000;
  EXPECT_THAT(steps_of(group, wanted_voters({1, 2, 3})), ElementsAre(HasSubstr("must keep its vote")));
}

TEST(MemberPlan, KeepsAWorkingVoterUntilItsReplacementVotes) {
  auto group = voters_led_by(1, 4);
  group.members[3].membership = "joining";
  EXPECT_THAT(steps_of(group, wanted_voters({1, 2, 4})), ElementsAre("wait node 4 has not caught up"));
  group.members[2].reachable = false;
  EXPECT_THAT(steps_of(group, wanted_voters({1, 2, 4})), ElementsAre("remove 3", "wait node 4 has not caught up"));
}

TEST(MemberPlan, FreesAnAddressBeforeAnotherNodeGetsIt) {
  auto wanted = wanted_voters({1, 2});
  wanted.listed.push_back({.node = 9, .address = "host3:1"});
  EXPECT_THAT(steps_of(voters_led_by(1, 3), wanted), ElementsAre("remove 3", "add 9"));
}

TEST(MemberPlan, OnlyTakesVotesWhenItPrepares) {
  auto wanted = wanted_voters({1});
  wanted.prepare = true;
  EXPECT_THAT(steps_of(voters_led_by(1, 3), wanted), ElementsAre("demote 2", "demote 3"));
}

TEST(MemberPlan, FinishesByRemovingOnlyNodesThatHaveStopped) {
  auto group = voters_led_by(1, 3);
  group.members[2].reachable = false;
  auto wanted = wanted_voters({1});
  wanted.finish = true;
  EXPECT_THAT(steps_of(group, wanted), ElementsAre("remove 3", "demote 2", HasSubstr("it is still running")));
}

TEST(MemberPlan, LeavesNodesAloneThatDoNotMatch) {
  auto wanted = wanted_voters({1});
  wanted.only = "[12], other-*";
  EXPECT_THAT(steps_of(voters_led_by(1, 3), wanted), ElementsAre("remove 2"));
}

TEST(MemberPlan, DoesNotCountOnAMemberThatHasTheLogButIsLeftBehind) {
  contract::Member member = voters_led_by(1, 2).members.back();
  member.left_behind = true;
  EXPECT_FALSE(is_in_step(member));
  EXPECT_EQ(why_not_in_step(member), "node 2 has fallen behind: its data is stale");
}

TEST(MemberPlan, NamesTheOldestWorkOfAMemberThatIsSlowOrStalled) {
  contract::Member member = voters_led_by(1, 2).members.back();
  ASSERT_TRUE(is_in_step(member));
  member.slow = true;
  EXPECT_FALSE(is_in_step(member));
  EXPECT_EQ(why_not_in_step(member), "node 2 is much slower than the others");
  member.slow = false;
  member.stalled = true;
  member.oldest_work = {.kind = "write", .age = std::chrono::seconds(7)};
  EXPECT_FALSE(is_in_step(member));
  EXPECT_EQ(why_not_in_step(member), "node 2 is stalled: a disk write has been pending for 7s");
}

}  // namespace
}  // namespace cc::cli
