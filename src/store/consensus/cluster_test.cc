// Clusters of several nodes: how they form, elect, replicate and respond.
#include <algorithm>
#include <atomic>
#include <functional>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "base/test_errors.h"
#include "store/consensus/cluster_fixture.h"

namespace cc::consensus {
namespace {

using testing::AllOf;
using testing::HasSubstr;

TEST_F(ClusterTest, FormAutomatically) {
  configure_cluster(3);
  start(2);
  EXPECT_EQ(log(2).status().role, Role::follower);
  EXPECT_TRUE(log(2).is_local_read_stale());
  EXPECT_EQ(log(2).status().last_index, 0u) << "it cannot know whether the group exists already";
  EXPECT_THAT(log(2).status().bootstrap_wait_reason, AllOf(HasSubstr("node 1 at"), HasSubstr("node 3 at")));
  start(3);
  EXPECT_TRUE(eventually([&] { return !log(2).status().bootstrap_wait_reason.contains("node 3 at"); }));
  EXPECT_THAT(log(2).status().bootstrap_wait_reason, HasSubstr("node 1 at"));
  start(1);
  wait_for_leader();
  expect_replicas_converge();
  for (NodeNumber id = 1; id <= 3; ++id) {
    EXPECT_EQ(log(id).status().members.size(), 3u);
    EXPECT_TRUE(eventually([&] { return !log(id).is_local_read_stale(); }));
    EXPECT_EQ(log(id).status().bootstrap_wait_reason, "");
  }
}

TEST_F(ClusterTest, EachNodeAcceptsACommandAndAnswersAfterApplyingIt) {
  configure_cluster(3);
  start_all();
  for (int i = 0; i < 30; ++i) {
    const NodeNumber id = i % 3 + 1;
    const std::string command = "command " + std::to_string(i);
    const auto response = propose_async(log(id), command).get();
    ASSERT_TRUE(response) << response.error().message;
    EXPECT_EQ(*response, "did " + command);
    ASSERT_TRUE(log(id).flush());
    EXPECT_TRUE(command_counts(id).contains(command));
  }
  expect_replicas_converge();
}

// The I/O threads of one node get their batches late.
class LateIoThreadsTest : public ClusterTest {
 protected:
  ~LateIoThreadsTest() override { nodes.clear(); }  // the logs use the following members

  void start_all_with_late_threads() {
    for (auto& [number, node] : nodes) {
      const NodeNumber id = number;
      node.state_machine = std::make_unique<FakeStateMachine>(temp_dir.path() / fmt::format("{}.state", id));
      node.state_machine->on_delivered = [this, id](std::move_only_function<void()> callback) {
        if (late != id) return callback();
        const MutexLock lock(mutex);
        waiting.push_back(std::move(callback));
      };
      node.log = open_log(node.options, *node.state_machine);
      ASSERT_TRUE(node.log);
    }
  }

  std::atomic<NodeNumber> late = 0;  // the node whose I/O threads wait
  Mutex mutex;
  std::vector<std::move_only_function<void()>> waiting GUARDED_BY(mutex);
};

TEST_F(LateIoThreadsTest, FollowerDoesNotWaitForThoseOfTheLeader) {
  configure_cluster(3);
  start_all_with_late_threads();
  const NodeNumber leader_id = wait_for_leader(), requester = find_follower();
  late = leader_id;
  ResponseFuture response = propose_async(log(requester), "asked by a follower");
  EXPECT_TRUE(response.get());
  stop(leader_id);
  const MutexLock lock(mutex);
  for (auto& callback : waiting)
    callback();  // must not use the log that has ended; AddressSanitizer would find that
}

TEST_F(ClusterTest, KeepsCommandsAfterTheLeaderFails) {
  configure_cluster(3);
  start_all();
  const NodeNumber first = wait_for_leader();
  const NodeNumber other = find_follower();
  std::vector<ResponseFuture> responses;
  for (int i = 0; i < 300; ++i)
    responses.push_back(propose_async(log(other), "command " + std::to_string(i)));
  stop(first);
  for (int i = 300; i < 400; ++i)
    responses.push_back(propose_async(log(other), "command " + std::to_string(i)));
  for (auto& response : responses) {
    const auto result = response.get();
    EXPECT_TRUE(result) << result.error().message;
  }
  start(first);
  expect_replicas_converge();
  const auto all = command_counts(first);
  for (int i = 0; i < 400; ++i)
    EXPECT_TRUE(all.contains("command " + std::to_string(i))) << i;
}

// The two remaining nodes would wait for ten minutes. The first check only ensures that there is a leader at the
// beginning.
TEST_F(ClusterTest, ElectsTheNextLeaderWithoutTheElectionTimeout) {
  configure_cluster(3);
  for (auto& [id, node] : nodes)
    node.options.election_timeout = id == 1 ? std::chrono::seconds(3) : std::chrono::minutes(10);
  start_all();
  EXPECT_TRUE(eventually([&] { return log(2).status().leader_id == 1 && log(3).status().leader_id == 1; }));
  ASSERT_TRUE(propose_async(log(3), "before").get());
  stop(1);
  for (const NodeNumber id : {2, 3}) {
    const auto response = propose_async(log(id), "after").get();
    EXPECT_TRUE(response) << response.error().message;
    EXPECT_TRUE(eventually([&] { return !log(id).is_local_read_stale(); }));
  }
}

TEST_F(ClusterTest, BarrierOnAnyNodeIncludesAcknowledgedCommandsOfOthers) {
  configure_cluster(3);
  start_all();
  for (int i = 0; i < 50; ++i) {
    const NodeNumber writes = i % 3 + 1;
    const NodeNumber reads = (i + 1) % 3 + 1;
    const std::string command = "command " + std::to_string(i);
    ASSERT_TRUE(propose_async(log(writes), command).get());
    ASSERT_TRUE(read_barrier(reads));
    ASSERT_TRUE(log(reads).flush());
    EXPECT_TRUE(command_counts(reads).contains(command));
  }
}

TEST_F(ClusterTest, AcceptsNothingWithoutAMajorityAndReadsAreStale) {
  configure_cluster(3);
  start_all();
  const NodeNumber last = wait_for_leader();
  propose_many(log(last), 0, 10);
  for (auto& [id, node] : nodes)
    if (id != last) stop(id);
  EXPECT_TRUE(eventually([&] { return log(last).is_local_read_stale(); }));
  EXPECT_EQ(read_barrier(last, milliseconds(100)).error().code, Code::unavailable);
  std::promise<Result<std::string>> responded;
  log(last).propose("lost", milliseconds(100), [&](auto response) { responded.set_value(std::move(response)); });
  EXPECT_EQ(responded.get_future().get().error().code, Code::unavailable);
  EXPECT_EQ(nodes[last].state_machine->committed_commands().size(), 10u) << "what it has it still serves";
  start_all();
  expect_replicas_converge();
}

TEST_F(ClusterTest, NodeCatchesUpFromTheLog) {
  configure_cluster(3);
  start_all();
  const NodeNumber away = find_follower();
  propose_many(log(away), 0, 10);
  stop(away);
  propose_many(log(wait_for_leader()), 10, 500);
  start(away);
  expect_replicas_converge();
  EXPECT_EQ(nodes[away].state_machine->restore_count, 0);
}

// The leader can only respond after a commit, and identifies the node by its name only.
TEST_F(ClusterTest, RestartedNodeIgnoresRepliesToItsPreviousProcess) {
  configure_cluster(3);
  for (auto& [id, node] : nodes)
    node.options.election_timeout = milliseconds(2000);  // as long as it leads without a majority
  start_all();
  const NodeNumber leader_id = wait_for_leader(), requester = find_follower(), other = 6 - leader_id - requester;
  ASSERT_TRUE(change_membership(leader_id, {.kind = MembershipChange::Kind::demote, .node_id = requester}));
  EXPECT_TRUE(eventually([&] { return membership(requester, requester) == MemberType::observer; }));
  stop(other);
  const auto in_the_log = [&](Index index) {
    return eventually([&] { return log(leader_id).status().last_index >= index || leader() != leader_id; });
  };
  const Index last = log(leader_id).status().last_index;
  const ResponseFuture before = propose_async(log(requester), "before");
  EXPECT_TRUE(in_the_log(last + 1));
  stop(requester);
  start(requester);
  ResponseFuture after = propose_async(log(requester), "after");
  EXPECT_TRUE(in_the_log(last + 2));
  start(other);
  const auto response = after.get();
  ASSERT_TRUE(response) << response.error().message;
  EXPECT_EQ(*response, "did after");
}

// More than the network can hold for a node would be lost, and their clients would only get a timeout.
TEST_F(ClusterTest, FewLargeCommandsAreOnTheWayToTheLeader) {
  configure_cluster(3);
  for (auto& [id, node] : nodes)
    node.options.election_timeout = milliseconds(2000);  // as long as it leads without a majority
  start_all();
  const NodeNumber leader_id = wait_for_leader(), requester = find_follower(), other = 6 - leader_id - requester;
  ASSERT_TRUE(change_membership(leader_id, {.kind = MembershipChange::Kind::demote, .node_id = requester}));
  EXPECT_TRUE(eventually([&] { return membership(requester, requester) == MemberType::observer; }));
  stop(other);
  const std::uint64_t before = log(leader_id).status().proposal_count;
  std::vector<ResponseFuture> responses;
  for (int i = 0; i < 4; ++i)
    responses.push_back(propose_async(log(requester), std::string(4u << 20, 'x')));
  EXPECT_TRUE(
      eventually([&] { return log(leader_id).status().proposal_count >= before + 2 || leader() != leader_id; }));
  std::this_thread::sleep_for(milliseconds(200));  // can only make the test pass wrongly
  EXPECT_LE(log(leader_id).status().proposal_count, before + 2);
  start(other);
  for (auto& response : responses)
    EXPECT_TRUE(response.get());
}

TEST_F(ClusterTest, RejectsChangesButNotReadsWhenAllDisksAreFull) {
  configure_cluster(3);
  for (auto& [id, node] : nodes)
    node.options.min_free_bytes = std::uint64_t{1} << 60;
  start_all();
  wait_for_leader();
  for (NodeNumber id = 1; id <= 3; ++id) {
    Result<std::string> rejected = fail(Code::internal, "not asked");
    std::promise<void> responded;
    log(id).propose("no room", milliseconds(3000), [&](Result<std::string> outcome) {
      rejected = std::move(outcome);
      responded.set_value();
    });
    responded.get_future().get();
    ASSERT_FALSE(rejected);
    EXPECT_EQ(rejected.error().code, Code::unavailable);
    EXPECT_THAT(rejected.error(), HasReason("disk_nearly_full"));
    EXPECT_TRUE(read_barrier(id));
  }
  for (auto& [id, node] : nodes)
    EXPECT_TRUE(command_counts(id).empty());
}

// Each request contains the whole command.
TEST_F(ClusterTest, RefusedRequestsAreRepeatedAfterLongerPauses) {
  configure_cluster(3);
  for (auto& [id, node] : nodes)
    node.options.min_free_bytes = std::uint64_t{1} << 60;
  start_all();
  const auto refusals = [&] {
    std::uint64_t all = 0;
    for (auto& [id, node] : nodes)
      all += node.log->status().failed_proposal_count;
    return all;
  };
  const std::uint64_t before = refusals();
  std::promise<Result<std::string>> responded;
  log(find_follower()).propose("no room", milliseconds(4000), [&](auto response) {
    responded.set_value(std::move(response));
  });
  EXPECT_FALSE(responded.get_future().get());
  EXPECT_LT(refusals() - before, 80u);  // without longer pauses about 160
}

TEST_F(ClusterTest, DoesNotFormWithDifferentPeers) {
  configure_cluster(2);
  nodes[2].options.initial_peers.push_back({.id = 3, .address = "127.0.0.1:1"});
  start_all();
  std::this_thread::sleep_for(milliseconds(1000));  // can only make the test pass wrongly
  EXPECT_EQ(leader(), 0);
  EXPECT_EQ(log(1).status().last_index, 0u);
}

// Each leader without space asks the other nodes in turn, until one with space leads.
TEST_F(ClusterTest, ElectsTheOnlyNodeWithDiskSpace) {
  configure_cluster(5);
  for (auto& [id, node] : nodes) {
    if (id != 3) node.options.min_free_bytes = std::uint64_t{1} << 60;
  }
  start_all();
  EXPECT_TRUE(propose_until_accepted(log(1), "taken"));
  EXPECT_TRUE(eventually([&] { return leader() == 3; }));
}

}  // namespace
}  // namespace cc::consensus
