// Tests when a node without a log forms a cluster, and when it must not.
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
const Options kFirst{.node_id = 1, .advertise_address = "a:1", .initial_peers = kPeers};
const std::string kNames = "1@a:1,2@b:1,3@c:1";

const std::vector<MemberId> kIds = {10, 20, 30};

NodeInfo fresh(int node, std::string initial_members = kNames, std::vector<MemberId> ids = kIds) {
  return {.node_id = node,
          .member_id = static_cast<MemberId>(10 * node),
          .initial_members_text = std::move(initial_members),
          .initial_member_ids = std::move(ids)};
}

TEST(Bootstrap, NeedsAllNodesWithTheSameList) {
  EXPECT_EQ(format_members(initial_peers(kFirst)), kNames);
  const BootstrapStatus alone = evaluate_bootstrap(kFirst, 10, {});
  EXPECT_FALSE(alone.can_bootstrap);
  EXPECT_THAT(alone.wait_reason, AllOf(HasSubstr("node 2 at b:1"), HasSubstr("node 3 at c:1"), Not(HasSubstr("a:1"))));
  const BootstrapStatus two = evaluate_bootstrap(kFirst, 10, {{3, fresh(3)}});
  EXPECT_FALSE(two.can_bootstrap);
  EXPECT_THAT(two.wait_reason, HasSubstr("node 2 at b:1"));
  const BootstrapStatus all = evaluate_bootstrap(kFirst, 10, {{2, fresh(2)}, {3, fresh(3)}});
  EXPECT_TRUE(all.can_bootstrap);
  EXPECT_EQ(format_members(all.members), kNames);
  EXPECT_EQ(member_ids(all.members), kIds);
  EXPECT_FALSE(all.cluster_exists);
  EXPECT_EQ(all.wait_reason, "");
}

TEST(Bootstrap, WaitsUntilAllNodesKnowOfALostDirectory) {
  NodeInfo again = fresh(2, kNames, {10, 21, 30});
  again.member_id = 21;
  EXPECT_FALSE(evaluate_bootstrap(kFirst, 10, {{2, again}, {3, fresh(3)}}).can_bootstrap) << "node 3 knows the old one";
  EXPECT_TRUE(evaluate_bootstrap(kFirst, 10, {{2, again}, {3, fresh(3, kNames, {10, 21, 30})}}).can_bootstrap);
}

TEST(Bootstrap, DoesNotHappenWithDifferentPeers) {
  const BootstrapStatus bootstrap = evaluate_bootstrap(kFirst, 10, {{2, fresh(2)}, {3, fresh(3, "1@a:1,3@c:1")}});
  EXPECT_FALSE(bootstrap.can_bootstrap);
  EXPECT_THAT(bootstrap.wait_reason, HasSubstr("node 3 at c:1, which has other raft.peers than this node"));
}

TEST(Bootstrap, DoesNotHappenTwice) {
  const BootstrapStatus bootstrap =
      evaluate_bootstrap(kFirst, 10, {{2, fresh(2)}, {3, {.node_id = 3, .bootstrapped = true}}});
  EXPECT_FALSE(bootstrap.can_bootstrap);
  EXPECT_TRUE(bootstrap.cluster_exists);
  EXPECT_THAT(bootstrap.wait_reason, AllOf(HasSubstr("the existing cluster"), HasSubstr("config-center cluster add")));
}

TEST(Bootstrap, DoesNotHappenOnAJoiningNode) {
  const BootstrapStatus bootstrap =
      evaluate_bootstrap({.node_id = 4, .advertise_address = "d:1", .join_existing = true}, 40, {});
  EXPECT_FALSE(bootstrap.can_bootstrap);
  EXPECT_TRUE(bootstrap.cluster_exists);
}

TEST(Bootstrap, DerivesUniqueIdsFromABackup) {
  Options second = kFirst;
  second.node_id = 2;
  const MemberList members = initial_members_from_backup(kFirst, "monday", {.term = 7, .index = 7});
  EXPECT_EQ(members, initial_members_from_backup(second, "monday", {.term = 7, .index = 7}));
  EXPECT_NE(members, initial_members_from_backup(kFirst, "monday", {.term = 8, .index = 8}));
  EXPECT_NE(members, initial_members_from_backup(kFirst, "tuesday", {.term = 7, .index = 7}));
}

}  // namespace
}  // namespace cc::consensus
