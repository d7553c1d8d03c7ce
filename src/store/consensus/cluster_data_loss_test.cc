// Nodes that lost their data directory, or come back with an old one.
#include <atomic>
#include <utility>

#include <fmt/format.h>

#include "base/test_errors.h"
#include "store/consensus/cluster_fixture.h"
#include "store/consensus/storage/log_directory.h"
#include "store/consensus/storage/offline_storage.h"

namespace cc::consensus {
namespace {

TEST_F(ClusterTest, NodeThatLostItsDirectoryJoinsAgain) {
  configure_cluster(3);
  for (auto& [id, node] : nodes)
    node.options.snapshot_threshold_entries = 100;
  start_all();
  propose_many(log(wait_for_leader()), 0, 500);
  const NodeNumber lost = find_follower();
  stop(lost);
  wipe_data(lost);
  start(lost);
  EXPECT_TRUE(
      eventually([&] { return membership(lost, lost) == MemberType::voter && !log(lost).is_local_read_stale(); }));
  expect_replicas_converge();
}

// The other node has everything, but no majority: a cluster of two must recover from that without an operator.
TEST_F(ClusterTest, OneOfTwoNodesThatLostItsDirectoryJoinsAgain) {
  configure_cluster(2);
  start_all();
  for (const bool is_leader : {false, true}) {
    propose_many(log(wait_for_leader()), 0, 50);
    expect_replicas_converge();
    const NodeNumber lost = is_leader ? leader() : find_follower();
    stop(lost);
    EXPECT_TRUE(eventually([&] { return leader() == 0; })) << "one of two is no majority";
    wipe_data(lost);
    start(lost);
    EXPECT_TRUE(
        eventually([&] { return membership(lost, lost) == MemberType::voter && !log(lost).is_local_read_stale(); }));
    expect_replicas_converge();
  }
}

TEST_F(ClusterTest, RejectsAReplacedDirectoryThatReturns) {
  configure_cluster(3);
  start_all();
  propose_many(log(wait_for_leader()), 0, 10);
  expect_replicas_converge();
  const NodeNumber lost = find_follower();
  stop(lost);
  const Path old_directory = nodes[lost].options.directory, aside = temp_dir.path() / "aside";
  std::filesystem::rename(old_directory, aside);
  wipe_data(lost);
  start(lost);
  EXPECT_TRUE(eventually([&] { return membership(lost, lost) == MemberType::voter; }));
  expect_replicas_converge();
  stop(lost);
  wipe_data(lost);
  std::filesystem::rename(aside, old_directory);
  std::promise<std::string> rejected;
  std::atomic<bool> notified = false;
  LogCallbacks observer;
  observer.on_rejected_by_peers = [&](const Error& error) {
    if (!notified.exchange(true)) rejected.set_value(error.message);
  };
  FakeStateMachine state_machine(temp_dir.path() / "old.state");
  auto again = Log::open(nodes[lost].options, state_machine, observer);
  ASSERT_TRUE(again);
  auto reason = rejected.get_future();
  ASSERT_EQ(reason.wait_for(kRequestTimeout), std::future_status::ready);
  EXPECT_THAT(reason.get(), HasReason("node_replaced_in_cluster"));
}

// The node has its old member id, but has lost what it had acknowledged.
TEST_F(ClusterTest, NodeRestoredAloneHasNoVote) {
  configure_cluster(3);
  FakeStateMachine before;
  ASSERT_TRUE(before.apply(1, ""));  // has the checksum of a restored state
  ASSERT_TRUE(before.commit());
  const auto restore = [&](NodeNumber id) {
    wipe_data(id);
    const Path snapshot = temp_dir.path() / "backup";
    ASSERT_TRUE((*before.begin_snapshot())->write(snapshot));
    const auto begun = Log::create_from_snapshot(nodes[id].options, snapshot, "backup", {.term = 1000, .index = 1});
    ASSERT_TRUE(begun) << begun.error().message;
  };
  for (const NodeNumber id : {1, 2, 3})
    restore(id);
  start_all();
  expect_replicas_converge();
  const NodeNumber behind = find_follower();
  stop(behind);
  propose_many(log(wait_for_leader()), 0, 10);
  const NodeNumber again = leader(), other = 6 - behind - again;
  stop(again);
  restore(again);
  stop(other);

  std::promise<void> rejected;
  LogCallbacks observer;
  observer.on_rejected_by_peers = [&, notified = false](const Error& error) mutable {
    if (std::exchange(notified, true)) return;
    EXPECT_THAT(error, HasReason("node_restored_alone"));
    rejected.set_value();
  };
  FakeStateMachine state_machine(temp_dir.path() / "again.state");
  auto restored = Log::open(nodes[again].options, state_machine, observer);
  ASSERT_TRUE(restored);
  start(behind);
  std::promise<Result<std::string>> response;
  log(behind).propose("without what was acknowledged", std::chrono::seconds(3),
                      [&](Result<std::string> result) { response.set_value(std::move(result)); });
  EXPECT_FALSE(response.get_future().get());

  start(other);
  ASSERT_EQ(rejected.get_future().wait_for(kRequestTimeout), std::future_status::ready);
  restored->reset();
  wipe_data(again);
  start(again);
  EXPECT_TRUE(eventually([&] { return membership(again, again) == MemberType::voter; }));
  expect_replicas_converge();
  EXPECT_TRUE(command_counts(behind).contains("command 9"));
}

class RestoredClusterTest : public ClusterTest {
 protected:
  // Replaces the node's data with a backup that ends at `index`.
  void restore_backup(NodeNumber id, Index index) {
    FakeStateMachine state;
    ASSERT_TRUE(state.apply(index, ""));  // has the checksum of a restored state
    ASSERT_TRUE(state.commit());
    wipe_data(id);
    const Path snapshot = temp_dir.path() / "backup";
    ASSERT_TRUE((*state.begin_snapshot())->write(snapshot));
    const auto begun =
        Log::create_from_snapshot(nodes[id].options, snapshot, "backup", {.term = index, .index = index});
    ASSERT_TRUE(begun) << begun.error().message;
  }

  // Opens the node's log until the others' rejections tell it to stop, and returns their reason.
  std::optional<Error> run_until_rejected(NodeNumber id) {
    std::promise<Error> rejected;
    LogCallbacks callbacks;
    callbacks.on_rejected_by_peers = [&, notified = false](const Error& error) mutable {
      if (!std::exchange(notified, true)) rejected.set_value(error);
    };
    FakeStateMachine state_machine(temp_dir.path() / "rejected.state");
    const auto opened = Log::open(nodes[id].options, state_machine, callbacks);
    auto reason = rejected.get_future();
    if (!opened || reason.wait_for(kRequestTimeout) != std::future_status::ready) return std::nullopt;
    return reason.get();
  }
};

TEST_F(RestoredClusterTest, NodesRestoredFromDifferentBackupsSaySo) {
  configure_cluster(3);
  for (const NodeNumber id : {1, 2, 3})
    restore_backup(id, 1000 * id);
  start(1);
  start(2);
  EXPECT_THAT(run_until_rejected(3), testing::Optional(HasReason("nodes_restored_differently")));
}

TEST_F(RestoredClusterTest, MajorityWithOneBackupRejectsTheNodeWithAnother) {
  configure_cluster(3);
  for (const NodeNumber id : {1, 2, 3})
    restore_backup(id, id == 3 ? 1'000'000 : 1000);
  start(1);
  start(2);
  EXPECT_THAT(run_until_rejected(3), testing::Optional(HasReason("nodes_restored_differently")));
  wipe_data(3);
  start(3);
  EXPECT_TRUE(eventually([&] { return membership(3, 3) == MemberType::voter; }));
  expect_replicas_converge();
}

// Another backup gives the node another member id than the first one, and a longer log than that of the cluster.
TEST_F(RestoredClusterTest, NodeRestoredAloneFromAnotherBackupIsRejected) {
  configure_cluster(3);
  for (const NodeNumber id : {1, 2, 3})
    restore_backup(id, 1000);
  start_all();
  expect_replicas_converge();
  const NodeNumber again = find_follower();
  stop(again);
  restore_backup(again, 1'000'000);
  EXPECT_THAT(run_until_rejected(again), testing::Optional(HasReason("nodes_restored_differently")));
  wipe_data(again);
  start(again);
  EXPECT_TRUE(eventually([&] { return membership(again, again) == MemberType::voter; }));
  expect_replicas_converge();
}

// It starts with its old settings, which name no other node.
TEST_F(ClusterTest, FirstNodeOfAGrownGroupJoinsAgain) {
  configure_cluster(1);
  start(1);
  propose_many(log(wait_for_leader()), 0, 10);
  for (const NodeNumber id : {2, 3}) {
    const std::string address = reserve_loopback_endpoint();
    configure_node(id, address).join_existing = true;
    start(id);
    ASSERT_TRUE(change_membership(1, {.kind = MembershipChange::Kind::add_voter, .node_id = id, .address = address}));
    EXPECT_TRUE(eventually([&] { return membership(1, id) == MemberType::voter; }));
  }
  stop(1);
  wipe_data(1);
  start(1);
  EXPECT_TRUE(eventually([&] { return membership(1, 1) == MemberType::voter; }));
  expect_replicas_converge();
}

// An uncommitted change that needs the vote of the lost directory, and so can never be committed as it was proposed.
TEST_F(ClusterTest, OneOfTwoNodesContinuesAloneAlsoDuringAMembershipChange) {
  configure_cluster(2);
  start_all();
  propose_many(log(wait_for_leader()), 0, 10);
  const NodeNumber leader_id = wait_for_leader();
  const NodeNumber lost = find_follower();
  const Index last = log(leader_id).status().last_index;
  stop(lost);
  EXPECT_FALSE(
      change_membership(leader_id, {.kind = MembershipChange::Kind::remove, .node_id = lost}, milliseconds(500)));
  EXPECT_GT(log(leader_id).status().last_index, last) << "it is in the log";
  wipe_data(lost);
  start(lost);
  EXPECT_TRUE(eventually([&] { return leader() == leader_id; }));
  // It opens its log again, and rejects commands meanwhile.
  EXPECT_TRUE(propose_until_accepted(log(leader_id), "alone"));
}

// The node has never had the first segment of the log.
TEST_F(ClusterTest, NodeThatJoinedAgainMayFailImmediately) {
  configure_cluster(3);
  start_all();
  propose_many(log(wait_for_leader()), 0, 10);
  const NodeNumber lost = find_follower();
  stop(lost);
  wipe_data(lost);
  start(lost);
  // No writes from here on: the copy must have everything that was acknowledged.
  EXPECT_TRUE(eventually([&] { return membership(lost, lost) == MemberType::voter; }));
  expect_replicas_converge();
  nodes[lost].options.directory = [&] {  // the files after a crash at this moment
    const Path image = temp_dir.path() / "image";
    std::filesystem::copy(nodes[lost].options.directory, image, std::filesystem::copy_options::recursive);
    return image;
  }();
  stop(lost);
  std::filesystem::remove(temp_dir.path() / fmt::format("{}.state", lost));
  start(lost);
  expect_replicas_converge();
}

// It has received only the first entry, the list of initial members, by which it could lead alone.
TEST_F(ClusterTest, NodeThatLostItsDirectoryDoesNotLeadWithOldMembers) {
  Options& options = configure_node(1, reserve_loopback_endpoint());
  options.join_existing = true;
  {
    const auto fresh = LogDirectory::open(options.directory, options.node_id);
    ASSERT_TRUE(fresh && fresh->recover_if_exists());
    OfflineStorage storage(*fresh);
    const Member itself_once{.member_id = 1, .address = options.advertise_address, .node_id = 1};
    ASSERT_TRUE((*storage).bootstrap({.items = {itself_once}}));
  }
  start(1);
  EXPECT_EQ(leader(), 0) << "an only voter leads as soon as it has started";
  Result<std::string> response = fail(Code::internal, "not asked");
  std::promise<void> responded;
  log(1).propose("acknowledged by one alone", 3 * options.election_timeout, [&](Result<std::string> outcome) {
    response = std::move(outcome);
    responded.set_value();
  });
  responded.get_future().get();
  EXPECT_EQ(response.error().code, Code::unavailable);
}

// The last remaining node must not rely on its vote: the entries that it had acknowledged may be on no other node.
TEST_F(ClusterTest, NodeThatLostItsDirectoryHasNoVote) {
  configure_cluster(3);
  start_all();
  propose_many(log(wait_for_leader()), 0, 50);
  const NodeNumber leader_id = wait_for_leader();
  const NodeNumber lost = find_follower();
  stop(lost);
  wipe_data(lost);
  stop(leader_id);
  start(lost);
  std::this_thread::sleep_for(milliseconds(1500));  // several elections; can only make the test pass wrongly
  EXPECT_EQ(leader(), 0);
  EXPECT_EQ(log(lost).status().last_index, 0u);
  start(leader_id);
  EXPECT_TRUE(eventually([&] { return membership(lost, lost) == MemberType::voter; }));
  expect_replicas_converge();
}

// The leader only has a snapshot from before this node was added.
TEST_F(ClusterTest, NodeThatLostItsDirectoryFetchesASnapshotFromANewerLeader) {
  configure_cluster(3);
  for (auto& [id, node] : nodes)
    node.options.trailing_entries = 1;
  start_all();
  propose_many(log(wait_for_leader()), 0, 100);
  const std::string address = reserve_loopback_endpoint();
  Options& fourth = configure_node(4, address);
  fourth.join_existing = true;
  fourth.trailing_entries = 1;
  for (const NodeNumber id : {1, 2, 3}) {
    EXPECT_TRUE(eventually([&] {  // it may have nothing yet, or be at another entry
      log(id).request_snapshot();
      return log(id).status().snapshot_index > 0;
    }));
  }
  start(4);
  ASSERT_TRUE(change_membership(1, {.kind = MembershipChange::Kind::add_voter, .node_id = 4, .address = address}));
  EXPECT_TRUE(eventually([&] { return membership(1, 4) == MemberType::voter; }));
  EXPECT_TRUE(eventually([&] {  // on a busy machine the transfer may take too long
    return leader() == 4 ||
           (change_membership(1, {.kind = MembershipChange::Kind::transfer_leadership, .node_id = 4}) && leader() == 4);
  }));
  stop(1);
  wipe_data(1);
  start(1);
  EXPECT_TRUE(eventually([&] { return membership(1, 1) == MemberType::voter && !log(1).is_local_read_stale(); }));
  expect_replicas_converge();
  EXPECT_GE(nodes[1].state_machine->restore_count, 1);
}

}  // namespace
}  // namespace cc::consensus
