#include "store/consensus/membership/quorum_loss.h"

#include <initializer_list>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/test_errors.h"

namespace cc::consensus {
namespace {

bool is_lost_with(int voters, std::initializer_list<int> empty_directories) {
  MemberList members;
  for (int node = 1; node <= voters; ++node)
    members.items.push_back({.member_id = static_cast<MemberId>(node), .node_id = node});
  std::map<NodeId, NodeInfo> known_peers;
  for (const int node : empty_directories)
    known_peers[node] = {.node_id = node, .member_id = static_cast<MemberId>(100 + node)};
  return has_lost_quorum(members, known_peers);
}

TEST(Survivors, MajorityIsLostOnlyWhenMostVotersReportEmptyDirectories) {
  EXPECT_FALSE(is_lost_with(3, {}));
  EXPECT_FALSE(is_lost_with(3, {2}));
  EXPECT_TRUE(is_lost_with(3, {2, 3}));
  EXPECT_FALSE(is_lost_with(2, {2}));
  EXPECT_TRUE(is_lost_with(4, {2, 3}));
  EXPECT_FALSE(is_lost_with(5, {2, 3}));
  EXPECT_TRUE(is_lost_with(5, {2, 3, 4}));
}

TEST(Survivors, AdviceNamesTheBestVoterAndAnyNewerLog) {
  const std::vector<NodeInfo> all{
      {.node_id = 1,
       .quorum_loss_survivor = QuorumLossSurvivor{.is_voter = true, .last_entry = {.term = 2, .index = 90}}},
      {.node_id = 2,
       .quorum_loss_survivor = QuorumLossSurvivor{.is_voter = true, .last_entry = {.term = 3, .index = 50}}},
      {.node_id = 3,
       .quorum_loss_survivor = QuorumLossSurvivor{.is_voter = false, .last_entry = {.term = 3, .index = 51}}},
      {.node_id = 4,
       .quorum_loss_survivor = QuorumLossSurvivor{.is_voter = true, .last_entry = {.term = 9, .index = 99}},
       .observer_only = true}};
  EXPECT_THAT(quorum_loss_error(all).message, HasReason("majority_lost_data", {{"code", "2:3:50:00000000"}}));
  EXPECT_THAT(quorum_loss_error(all).message, HasReason("observer_has_newer_log", {{"code", "4:9:99:00000000"}}));
  EXPECT_THAT(quorum_loss_error({all[0], all[1]}).message, testing::Not(HasReason("observer_has_newer_log")));
}

}  // namespace
}  // namespace cc::consensus
