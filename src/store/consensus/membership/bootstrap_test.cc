// Tests when a node without a log forms a group, and when it must not.
#include "store/consensus/membership/bootstrap.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace cc::consensus {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

const std::vector<Peer> kPeers = {
    {.id = 2, .address = "b:1"}, {.id = 1, .address = "a:1"}, {.id = 3, .address = "c:1"}};
const Options kFirst{.node_id = 1, .address = "a:1", .peers = kPeers};
const std::string kNames = "1@a:1,2@b:1,3@c:1";

const std::vector<MemberId> kIds = {10, 20, 30};

NodeInfo fresh(int node, std::string founders = kNames, std::vector<MemberId> ids = kIds) {
  return {.node = node,
          .member = static_cast<MemberId>(10 * node),
          .founders = std::move(founders),
          .founder_ids = std::move(ids)};
}

TEST(Bootstrap, NeedsAllNodesWithTheSameList) {
  EXPECT_EQ(names_of(initial_members_of(kFirst)), kNames);
  const Bootstrap alone = check_bootstrap(kFirst, 10, {});
  EXPECT_FALSE(alone.can_form);
  EXPECT_THAT(alone.waits_for, AllOf(HasSubstr("node 2 at b:1"), HasSubstr("node 3 at c:1"), Not(HasSubstr("a:1"))));
  const Bootstrap two = check_bootstrap(kFirst, 10, {{3, fresh(3)}});
  EXPECT_FALSE(two.can_form);
  EXPECT_THAT(two.waits_for, HasSubstr("node 2 at b:1"));
  const Bootstrap all = check_bootstrap(kFirst, 10, {{2, fresh(2)}, {3, fresh(3)}});
  EXPECT_TRUE(all.can_form);
  EXPECT_EQ(names_of(all.members), kNames);
  EXPECT_EQ(ids_of(all.members), kIds);
  EXPECT_FALSE(all.exists);
  EXPECT_EQ(all.waits_for, "");
}

TEST(Bootstrap, WaitsUntilAllNodesKnowOfALostFolder) {
  NodeInfo again = fresh(2, kNames, {10, 21, 30});
  again.member = 21;
  EXPECT_FALSE(check_bootstrap(kFirst, 10, {{2, again}, {3, fresh(3)}}).can_form) << "node 3 knows the old one";
  EXPECT_TRUE(check_bootstrap(kFirst, 10, {{2, again}, {3, fresh(3, kNames, {10, 21, 30})}}).can_form);
}

TEST(Bootstrap, DoesNotHappenWithDifferentPeers) {
  const Bootstrap bootstrap = check_bootstrap(kFirst, 10, {{2, fresh(2)}, {3, fresh(3, "1@a:1,3@c:1")}});
  EXPECT_FALSE(bootstrap.can_form);
  EXPECT_THAT(bootstrap.waits_for, HasSubstr("node 3 at c:1, which has other raft.peers than this node"));
}

TEST(Bootstrap, DoesNotHappenTwice) {
  const Bootstrap bootstrap = check_bootstrap(kFirst, 10, {{2, fresh(2)}, {3, {.node = 3, .formed = true}}});
  EXPECT_FALSE(bootstrap.can_form);
  EXPECT_TRUE(bootstrap.exists);
  EXPECT_THAT(bootstrap.waits_for, AllOf(HasSubstr("the existing cluster"), HasSubstr("config-center cluster add")));
}

TEST(Bootstrap, DoesNotHappenOnAJoiningNode) {
  const Bootstrap bootstrap = check_bootstrap({.node_id = 4, .address = "d:1", .join = true}, 40, {});
  EXPECT_FALSE(bootstrap.can_form);
  EXPECT_TRUE(bootstrap.exists);
}

TEST(Bootstrap, DerivesUniqueIdsFromABackup) {
  Options second = kFirst;
  second.node_id = 2;
  EXPECT_EQ(initial_members_from_backup(kFirst, {.term = 7, .index = 7}),
            initial_members_from_backup(second, {.term = 7, .index = 7}));
  EXPECT_NE(initial_members_from_backup(kFirst, {.term = 7, .index = 7}),
            initial_members_from_backup(kFirst, {.term = 8, .index = 8}));
}

}  // namespace
}  // namespace cc::consensus
