#include "store/consensus/membership/survivors.h"

#include <initializer_list>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/test_errors.h"

namespace cc::consensus {
namespace {

bool is_lost_with(int voters, std::initializer_list<int> empty_folders) {
  Members members;
  for (int node = 1; node <= voters; ++node)
    members.all.push_back({.id = static_cast<MemberId>(node), .node = node});
  std::map<NodeId, NodeInfo> met;
  for (const int node : empty_folders)
    met[node] = {.node = node, .member = static_cast<MemberId>(100 + node)};
  return has_lost_majority(members, met);
}

TEST(Survivors, MajorityIsLostOnlyWhenMostVotersReportEmptyFolders) {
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
      {.node = 1, .survivor = Survivor{.votes = true, .end = {.term = 2, .index = 90}}},
      {.node = 2, .survivor = Survivor{.votes = true, .end = {.term = 3, .index = 50}}},
      {.node = 3, .survivor = Survivor{.votes = false, .end = {.term = 3, .index = 51}}},
      {.node = 4, .survivor = Survivor{.votes = true, .end = {.term = 9, .index = 99}}, .observer_only = true}};
  EXPECT_THAT(advise_recovery(all).message, HasReason("majority_lost_data", {{"code", "2:3:50:00000000"}}));
  EXPECT_THAT(advise_recovery(all).message, HasReason("observer_has_newer_log", {{"code", "4:9:99:00000000"}}));
  EXPECT_THAT(advise_recovery({all[0], all[1]}).message, testing::Not(HasReason("observer_has_newer_log")));
}

}  // namespace
}  // namespace cc::consensus
