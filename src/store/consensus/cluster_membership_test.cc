// Changes of the members and of the leader of a cluster.
#include <algorithm>
#include <limits>

#include <fmt/format.h>

#include "base/test_errors.h"
#include "store/consensus/cluster_fixture.h"

namespace cc::consensus {
namespace {

using testing::HasSubstr;

TEST_F(ClusterTest, AddsAndRemovesMembers) {
  configure_cluster(1);
  start(1);
  propose_many(log(1), 0, 100);
  for (const NodeNumber id : {2, 3}) {
    const std::string address = reserve_loopback_endpoint();
    configure_node(id, address).join_existing = true;
    start(id);
    ASSERT_TRUE(change_membership(1, {.kind = MembershipChange::Kind::add_voter, .node_id = id, .address = address}));
    EXPECT_TRUE(eventually([&] { return membership(1, id) == MemberType::voter; }));
  }
  expect_replicas_converge();
  EXPECT_EQ(change_membership(2, {.kind = MembershipChange::Kind::add_voter, .node_id = 3, .address = "127.0.0.1:1"})
                .error()
                .code,
            Code::already_exists)
      << "asked of any node";

  ASSERT_TRUE(change_membership(3, {.kind = MembershipChange::Kind::demote, .node_id = 2}));
  EXPECT_EQ(membership(wait_for_leader(), 2), MemberType::observer);
  propose_many(log(2), 100, 10);
  ASSERT_TRUE(change_membership(1, {.kind = MembershipChange::Kind::promote, .node_id = 2}));
  EXPECT_TRUE(eventually([&] { return membership(1, 2) == MemberType::voter; }));

  ASSERT_TRUE(change_membership(2, {.kind = MembershipChange::Kind::remove, .node_id = 3}));
  stop(3);
  expect_replicas_converge();
  EXPECT_EQ(log(1).status().members.size(), 2u);
}

TEST_F(ClusterTest, SingleNodeKeepsFewEntriesInMemoryAndCanStillBeJoined) {
  configure_cluster(1);
  start(1);
  for (const char letter : {'a', 'b', 'c'})
    ASSERT_TRUE(propose_async(log(1), std::string(1u << 20, letter)).get());
  EXPECT_TRUE(eventually([&] { return log(1).status().first_index > 3; }));
  EXPECT_EQ(log(1).status().snapshots_taken, 0u);

  const std::string address = reserve_loopback_endpoint();
  configure_node(2, address).join_existing = true;
  start(2);
  ASSERT_TRUE(change_membership(1, {.kind = MembershipChange::Kind::add_voter, .node_id = 2, .address = address}));
  EXPECT_TRUE(eventually([&] { return membership(1, 2) == MemberType::voter; }));
  expect_replicas_converge();
}

TEST_F(ClusterTest, VotersWaitForAnObserverOnlyIfBothNameTheSameSite) {
  constexpr Index kWaitsForNobody = std::numeric_limits<Index>::max();
  configure_cluster(1);
  start(1);
  configure_node(2, reserve_loopback_endpoint()).join_existing = true;
  start(2);
  ASSERT_TRUE(change_membership(
      1, {.kind = MembershipChange::Kind::add_observer, .node_id = 2, .address = nodes[2].options.advertise_address}));
  // The observer is current only after the two have exchanged reports.
  ASSERT_TRUE(eventually([&] { return log(2).status().members.size() == 2 && !log(2).is_local_read_stale(); }));
  expect_replicas_converge();
  EXPECT_EQ(log(1).site_propagated_index(), kWaitsForNobody);

  for (const NodeNumber id : {1, 2}) {
    stop(id);
    nodes[id].options.site = "here";
  }
  start_all();
  EXPECT_TRUE(eventually([&] { return log(1).site_propagated_index() != kWaitsForNobody; }));
}

TEST_F(ClusterTest, FollowerRemovesTheLeader) {
  configure_cluster(3);
  start_all();
  wait_for_leader();
  expect_replicas_converge();
  const NodeNumber gone = leader();
  const NodeNumber other = gone % 3 + 1;
  const auto done = change_membership(other, {.kind = MembershipChange::Kind::remove, .node_id = gone});
  // The other nodes close the connection before the response arrives: then this node does not know the outcome.
  if (!done) EXPECT_EQ(done.error().code, Code::timeout) << done.error().message;
  EXPECT_TRUE(eventually([&] { return log(other).status().members.size() == 2; }));
  stop(gone);
  expect_replicas_converge();
}

// It has the list of members without itself.
TEST_F(ClusterTest, RemovedNodeDoesNotTakeItselfForTheOnlyMember) {
  configure_cluster(2);
  for (auto& [id, node] : nodes)
    node.options.election_timeout = milliseconds(1500);  // prevents elections during the test
  start_all();
  const NodeNumber stays = wait_for_leader(), gone = 3 - stays;
  const auto done = change_membership(stays, {.kind = MembershipChange::Kind::remove, .node_id = gone});
  ASSERT_TRUE(done) << done.error().message;
  EXPECT_TRUE(eventually([&] { return log(stays).is_single_node(); }));
  EXPECT_TRUE(eventually([&] { return log(gone).status().members.size() == 1; }));
  EXPECT_FALSE(log(gone).is_single_node());
}

// The long timeout prevents elections during the test.
class LeadershipTransfer : public ClusterTest {
 protected:
  LeadershipTransfer() {
    configure_cluster(3);
    for (auto& [id, node] : nodes)
      node.options.election_timeout = milliseconds(1500);
    start_all();
    wait_for_leader();
    expect_replicas_converge();
  }
  // Asks one node to transfer leadership to `to` (0: any other), and expects that this happens once and is visible
  // there immediately.
  void transfer_leadership(NodeNumber via, NodeNumber to) {
    const Status before = log(via).status();
    const auto done = change_membership(via, {.kind = MembershipChange::Kind::transfer_leadership, .node_id = to});
    const Status after = log(via).status();
    ASSERT_TRUE(done) << done.error().message;
    EXPECT_EQ(after.term, before.term + 1);
    EXPECT_NE(after.leader_id, 0);
    EXPECT_NE(after.leader_id, before.leader_id);
    if (to != 0) EXPECT_EQ(after.leader_id, to);
    expect_replicas_converge();
    EXPECT_EQ(log(via).status().term, before.term + 1);
  }
  NodeNumber bystander(NodeNumber first, NodeNumber second) { return 6 - first - second; }
};

TEST_F(LeadershipTransfer, IsRequestedFromTheLeader) {
  transfer_leadership(leader(), find_follower());
  transfer_leadership(leader(), 0);
}

TEST_F(LeadershipTransfer, IsRequestedFromTheNewLeader) {
  const NodeNumber to = find_follower();
  transfer_leadership(to, to);
}

TEST_F(LeadershipTransfer, IsRequestedFromAnotherFollower) {
  const NodeNumber to = find_follower();
  transfer_leadership(bystander(leader(), to), to);
  transfer_leadership(find_follower(), 0);
}

TEST_F(LeadershipTransfer, ToTheCurrentLeaderDoesNothing) {
  const Status before = log(1).status();
  ASSERT_TRUE(
      change_membership(find_follower(), {.kind = MembershipChange::Kind::transfer_leadership, .node_id = leader()}));
  EXPECT_EQ(log(1).status().term, before.term);
}

TEST_F(ClusterTest, OnlyVoterCannotTransferLeadership) {
  configure_node(1, reserve_loopback_endpoint());
  start(1);
  const auto rejected = change_membership(1, {.kind = MembershipChange::Kind::transfer_leadership});
  ASSERT_FALSE(rejected);
  EXPECT_EQ(rejected.error().code, Code::invalid_argument);
  EXPECT_THAT(rejected.error(), HasReason("only_voter_cannot_step_down"));
}

TEST_F(ClusterTest, StepDownOfAFollowerSucceeds) {
  configure_cluster(3);
  start_all();
  const NodeNumber follower = find_follower();
  ASSERT_TRUE(change_membership(follower, {.kind = MembershipChange::Kind::step_down}));
  const auto done = change_membership(wait_for_leader(), {.kind = MembershipChange::Kind::step_down});
  EXPECT_TRUE(done) << done.error().message;
  expect_replicas_converge();
}

TEST_F(ClusterTest, FindsAMovedNode) {
  configure_cluster(3);
  start_all();
  const NodeNumber moved = find_follower();
  stop(moved);
  const std::string address = reserve_loopback_endpoint();
  nodes[moved].options.advertise_address = address;
  start(moved);
  const auto is_known = [&](NodeNumber to) {
    return std::ranges::count(log(to).status().members, address, &Status::MemberStatus::address) == 1;
  };
  for (NodeNumber id = 1; id <= 3; ++id)
    EXPECT_TRUE(eventually([&] { return is_known(id); })) << "node " << id;
  propose_many(log(moved), 0, 10);
  expect_replicas_converge();
}

TEST_F(ClusterTest, SingleNodeMovesAndOthersAreAdded) {
  configure_node(1, "127.0.0.1:7848").cluster_secret.clear();
  start(1);
  ASSERT_TRUE(propose_async(log(1), "alone").get());
  stop(1);
  configure_node(1, reserve_loopback_endpoint());
  start(1);
  Options& second = configure_node(2, reserve_loopback_endpoint());
  second.join_existing = true;
  start(2);
  ASSERT_TRUE(change_membership(
      1, {.kind = MembershipChange::Kind::add_voter, .node_id = 2, .address = second.advertise_address}));
  EXPECT_TRUE(eventually([&] { return membership(1, 2) == MemberType::voter; }));
  expect_replicas_converge();
}

TEST_F(ClusterTest, OnlyVoterStartsWithoutTheOthers) {
  configure_node(1, reserve_loopback_endpoint());
  start(1);
  ASSERT_TRUE(
      change_membership(1, {.kind = MembershipChange::Kind::add_observer, .node_id = 2, .address = "127.0.0.1:1"}));
  ASSERT_TRUE(propose_async(log(1), "before").get());
  ASSERT_TRUE(log(1).flush());
  stop(1);
  start(1);
  ASSERT_TRUE(propose_async(log(1), "after").get());
  ASSERT_TRUE(log(1).flush());
  EXPECT_EQ(command_counts(1), (std::map<std::string, int>{{"before", 1}, {"after", 1}}));
}

TEST_F(ClusterTest, RejectsANodeOfAGroupWithoutASecret) {
  configure_cluster(3);
  start_all();
  wait_for_leader();
  expect_replicas_converge();
  stop(2);
  Options options = nodes[2].options;
  options.cluster_secret.clear();
  options.initial_peers.clear();
  FakeStateMachine state_machine(temp_dir.path() / "2.state");
  const auto rejected = Log::open(options, state_machine);
  ASSERT_FALSE(rejected);
  EXPECT_EQ(rejected.error().code, Code::invalid_argument);
  EXPECT_THAT(rejected.error().message, HasSubstr("raft.secret"));
}

}  // namespace
}  // namespace cc::consensus
