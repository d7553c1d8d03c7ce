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
contract::ClusterStatus voters_led_by(int leader, int count) {
  contract::ClusterStatus group{.node_id = 1, .leader_id = leader};
  for (int node = 1; node <= count; ++node) {
    group.members.push_back({.node = node,
                             .address = fmt::format("host{}:1", node),
                             .membership = "voter",
                             .is_leader = node == leader,
                             .reachable = true,
                             .match_index = 5000,
                             .lag_entries = 0});
  }
  return group;
}

DesiredMembership desired_voters(std::initializer_list<int> nodes) {
  DesiredMembership desired;
  for (const int node : nodes)
    desired.members.push_back({.node = node, .address = fmt::format("host{}:1", node)});
  return desired;
}

std::vector<std::string> plan_all_steps(contract::ClusterStatus group, const DesiredMembership& desired) {
  const std::vector<std::string> names{"done", "wait", "add", "promote", "demote", "remove", "transfer"};
  std::vector<std::string> steps;
  for (;;) {
    const MembershipStep step = plan_next_membership_step(group, desired);
    if (step.kind == MembershipStep::Kind::done) return steps;
    steps.push_back(
        fmt::format("{} {}{}", names.at(static_cast<std::size_t>(step.kind)), step.member.node, step.wait_reason));
    if (step.kind == MembershipStep::Kind::wait) return steps;
    group = simulate_membership_step(group, step);
  }
}

TEST(MemberPlan, HandsOverTheLeadershipBeforeTheLeaderLeaves) {
  EXPECT_THAT(plan_all_steps(voters_led_by(4, 5), desired_voters({1, 2, 3})),
              ElementsAre("remove 5", "transfer 1", "remove 4"));
}

TEST(MemberPlan, RemovesSilentNodesFirstAndTheResponseingNodeLast) {
  auto group = voters_led_by(2, 4);
  group.members[3].reachable = false;
  EXPECT_THAT(plan_all_steps(group, desired_voters({2})), ElementsAre("remove 4", "remove 3", "remove 1"));
}

TEST(MemberPlan, TakesNoVoteIfThoseThatStayAreNoMajority) {
  auto group = voters_led_by(1, 7);
  group.members[1].reachable = false;
  group.members[2].lag_entries = 4000;
  EXPECT_THAT(plan_all_steps(group, desired_voters({1, 2, 3})), ElementsAre(HasSubstr("must keep its vote")));
}

TEST(MemberPlan, KeepsAWorkingVoterUntilItsReplacementVotes) {
  auto group = voters_led_by(1, 4);
  group.members[3].membership = "joining";
  EXPECT_THAT(plan_all_steps(group, desired_voters({1, 2, 4})), ElementsAre("wait node 4 has not caught up"));
  group.members[2].reachable = false;
  EXPECT_THAT(plan_all_steps(group, desired_voters({1, 2, 4})),
              ElementsAre("remove 3", "wait node 4 has not caught up"));
}

TEST(MemberPlan, FreesAnAddressBeforeAnotherNodeGetsIt) {
  auto desired = desired_voters({1, 2});
  desired.members.push_back({.node = 9, .address = "host3:1"});
  EXPECT_THAT(plan_all_steps(voters_led_by(1, 3), desired), ElementsAre("remove 3", "add 9"));
}

TEST(MemberPlan, OnlyTakesVotesWhenItPrepares) {
  auto desired = desired_voters({1});
  desired.is_before_scaling = true;
  EXPECT_THAT(plan_all_steps(voters_led_by(1, 3), desired), ElementsAre("demote 2", "demote 3"));
}

TEST(MemberPlan, FinishesByRemovingOnlyNodesThatHaveStopped) {
  auto group = voters_led_by(1, 3);
  group.members[2].reachable = false;
  auto desired = desired_voters({1});
  desired.defer_removal_until_stopped = true;
  EXPECT_THAT(plan_all_steps(group, desired), ElementsAre("remove 3", "demote 2", HasSubstr("it is still running")));
}

TEST(MemberPlan, LeavesNodesAloneThatDoNotMatch) {
  auto desired = desired_voters({1});
  desired.removable_nodes_glob = "[12], other-*";
  EXPECT_THAT(plan_all_steps(voters_led_by(1, 3), desired), ElementsAre("remove 2"));
}

TEST(MemberPlan, DoesNotCountOnAMemberThatHasTheLogButIsLeftBehind) {
  contract::MemberInfo member = voters_led_by(1, 2).members.back();
  member.persistently_stale = true;
  EXPECT_FALSE(is_in_sync(member));
  EXPECT_EQ(describe_sync_problem(member), "node 2 has fallen behind: its data is stale");
}

TEST(MemberPlan, NamesTheOldestWorkOfAMemberThatIsSlowOrStalled) {
  contract::MemberInfo member = voters_led_by(1, 2).members.back();
  ASSERT_TRUE(is_in_sync(member));
  member.slow = true;
  EXPECT_FALSE(is_in_sync(member));
  EXPECT_EQ(describe_sync_problem(member), "node 2 is much slower than the others");
  member.slow = false;
  member.stalled = true;
  member.oldest_work = {.kind = "write", .age = std::chrono::seconds(7)};
  EXPECT_FALSE(is_in_sync(member));
  EXPECT_EQ(describe_sync_problem(member), "node 2 is stalled: a disk write has been pending for 7s");
}

}  // namespace
}  // namespace cc::cli
