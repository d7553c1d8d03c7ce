#include <atomic>
#include <cstdio>
#include <fstream>
#include <limits>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "base/test_errors.h"
#include "store/consensus/cluster_fixture.h"
#include "store/consensus/log_fixture.h"

namespace cc::consensus {
namespace {

class SnapshotTest : public LogFixture {
 protected:
  Options often(unsigned entries = 20) const {
    Options changed = options();
    changed.snapshot_threshold_entries = entries;
    changed.trailing_entries = 5;
    return changed;
  }
  static bool snapshot_taken(Log& log, std::uint64_t count = 1) {
    return eventually([&] { return log.status().snapshots_taken >= count; });
  }
};

TEST_F(SnapshotTest, CompactsTheLogAfterANumberOfEntries) {
  FakeStateMachine state_machine;
  auto log = open_log(often(), state_machine);
  ASSERT_TRUE(log);
  propose_many(*log, 0, 30);
  ASSERT_TRUE(snapshot_taken(*log));
  const Status status = log->status();
  EXPECT_GT(status.snapshot_index, 0u);
  EXPECT_GT(status.first_index, 1u);
  EXPECT_GT(status.snapshot_bytes, 0u);
}

TEST_F(SnapshotTest, CompactsTheLogAfterANumberOfBytes) {
  FakeStateMachine state_machine;
  Options by_bytes = options();
  by_bytes.snapshot_threshold_bytes = 100'000;
  auto log = open_log(by_bytes, state_machine);
  ASSERT_TRUE(log);
  EXPECT_TRUE(propose_async(*log, std::string(60'000, 'a')).get());
  EXPECT_EQ(log->status().snapshots_taken, 0u);
  EXPECT_TRUE(propose_async(*log, std::string(60'000, 'b')).get());
  EXPECT_TRUE(snapshot_taken(*log));
}

TEST_F(SnapshotTest, IsTakenOnRequest) {
  FakeStateMachine state_machine;
  auto log = open_log(options(), state_machine);
  ASSERT_TRUE(log);
  propose_many(*log, 0, 3);
  log->request_snapshot();
  ASSERT_TRUE(snapshot_taken(*log));
  EXPECT_GE(log->status().snapshot_index, 4u);
}

TEST_F(SnapshotTest, AllowsProposalsWhileItIsWritten) {
  FakeStateMachine state_machine;
  std::promise<void> go;
  state_machine.on_write_snapshot = [wait = go.get_future().share()] {
    wait.wait();
    return Result<>{};
  };
  auto log = open_log(options(), state_machine);
  ASSERT_TRUE(log);
  propose_many(*log, 0, 10);
  log->request_snapshot();
  propose_many(*log, 10, 100);
  EXPECT_EQ(log->status().snapshots_taken, 0u);
  go.set_value();
  ASSERT_TRUE(snapshot_taken(*log));
  EXPECT_LT(log->status().snapshot_index, 100u);
}

TEST_F(SnapshotTest, RestoresAMissingStateWithTheFollowingLog) {
  {
    FakeStateMachine state_machine;
    auto log = open_log(often(), state_machine);
    ASSERT_TRUE(log);
    for (int i = 0; i < 110; ++i)
      propose_many(*log, i, 1);
    ASSERT_TRUE(snapshot_taken(*log, 3));
    EXPECT_GT(log->status().first_index, 2u);
  }
  FakeStateMachine state_machine;
  auto log = open_log(often(), state_machine);
  ASSERT_TRUE(log);
  EXPECT_EQ(state_machine.restore_count, 1);
  const auto all = applied_commands(state_machine);
  ASSERT_EQ(all.size(), 110u);
  for (int i = 0; i < 110; ++i)
    EXPECT_EQ(all[static_cast<std::size_t>(i)], "command " + std::to_string(i));
  EXPECT_TRUE(propose_async(*log, "next").get());
}

TEST_F(SnapshotTest, DoesNotReplaceANewerState) {
  {
    FakeStateMachine state_machine(state_file());
    auto log = open_log(often(), state_machine);
    ASSERT_TRUE(log);
    propose_many(*log, 0, 30);
    ASSERT_TRUE(snapshot_taken(*log));
    propose_many(*log, 30, 10);
  }
  FakeStateMachine state_machine(state_file());
  auto log = open_log(often(), state_machine);
  ASSERT_TRUE(log);
  EXPECT_EQ(state_machine.restore_count, 0);
  EXPECT_EQ(state_machine.committed_commands().size(), 40u);
}

TEST_F(SnapshotTest, ReplacesAStateThatIsFarBehind) {
  {
    FakeStateMachine state_machine(state_file());
    auto log = open_log(often(), state_machine);
    ASSERT_TRUE(log);
    propose_many(*log, 0, 5);
    std::filesystem::copy(state_file(), temp_dir.path() / "old");
    for (int i = 5; i < 100; ++i)
      propose_many(*log, i, 1);
    ASSERT_TRUE(snapshot_taken(*log, 3));
  }
  FakeStateMachine state_machine(temp_dir.path() / "old");
  auto log = open_log(often(), state_machine);
  ASSERT_TRUE(log);
  EXPECT_EQ(state_machine.restore_count, 1);
  EXPECT_EQ(state_machine.committed_commands().size(), 100u);
}

TEST_F(SnapshotTest, RejectsTheStateOfAnotherLog) {
  const auto grow = [&](Options where, int first, FakeStateMachine& state_machine) {
    auto log = open_log(std::move(where), state_machine);
    ASSERT_TRUE(log);
    propose_many(*log, first, 30);
    log->request_snapshot();
    ASSERT_TRUE(snapshot_taken(*log));
  };
  Options elsewhere = options();
  elsewhere.directory = temp_dir.path() / "other";
  FakeStateMachine state_machine;
  FakeStateMachine other;
  grow(options(), 0, state_machine);
  grow(elsewhere, 1000, other);
  const Error error = expect_open_error(options(), other);
  EXPECT_EQ(error.code, Code::corruption);
  EXPECT_THAT(error, HasReason("state_of_another_log"));
}

TEST_F(SnapshotTest, RejectsACorruptFile) {
  {
    FakeStateMachine state_machine;
    auto log = open_log(often(), state_machine);
    ASSERT_TRUE(log);
    for (int i = 0; i < 100; ++i)
      propose_many(*log, i, 1);
    ASSERT_TRUE(snapshot_taken(*log, 3));
  }
  for (const auto& entry : std::filesystem::directory_iterator(raft_dir() / "snapshots")) {
    std::fstream bytes(entry.path(), std::ios::binary | std::ios::in | std::ios::out);
    bytes.seekp(static_cast<std::streamoff>(entry.file_size() / 2));
    bytes.write("\x01\x02\x03\x04", 4);
  }
  FakeStateMachine state_machine;
  EXPECT_EQ(expect_open_error(often(), state_machine).code, Code::corruption);
  EXPECT_EQ(state_machine.committed_commands().size(), 0u);
}

TEST_F(SnapshotTest, FailureDoesNotStopTheLog) {
  FakeStateMachine state_machine;
  std::atomic<bool> broken = true;
  std::atomic<int> tries = 0;
  state_machine.on_write_snapshot = [&]() -> Result<> {
    ++tries;
    if (broken) return fail(Code::unavailable, "no");
    return {};
  };
  auto log = open_log(often(), state_machine);
  ASSERT_TRUE(log);
  for (int i = 0; i < 100; ++i)
    propose_many(*log, i, 1);
  EXPECT_EQ(tries, 1);  // it is not repeated with each entry
  EXPECT_EQ(log->status().snapshots_taken, 0u);
  EXPECT_EQ(log->status().error, "");
  broken = false;
  log->request_snapshot();
  EXPECT_TRUE(snapshot_taken(*log));
}

TEST_F(SnapshotTest, AllowsClosingTheLogWhileItIsWritten) {
  FakeStateMachine state_machine;
  std::promise<void> reading;
  std::promise<void> go;
  state_machine.on_write_snapshot = [&, wait = go.get_future().share()] {
    reading.set_value();
    wait.wait();
    return Result<>{};
  };
  auto log = open_log(options(), state_machine);
  ASSERT_TRUE(log);
  propose_many(*log, 0, 10);
  log->request_snapshot();
  reading.get_future().wait();
  std::thread closing([&] { log.reset(); });
  go.set_value();
  closing.join();
  FakeStateMachine again;
  auto reopened = open_log(options(), again);
  ASSERT_TRUE(reopened);
  EXPECT_EQ(again.committed_commands().size(), 10u);
}

TEST_F(SnapshotTest, FreesTheMemoryOfLargeEntries) {
  FakeStateMachine state_machine;
  Options keeping = options();
  keeping.trailing_entries = 1000;
  auto log = open_log(keeping, state_machine);
  ASSERT_TRUE(log);
  for (int i = 0; i < 8; ++i)
    EXPECT_TRUE(propose_async(*log, std::string(3u << 20, 'x')).get());
  log->request_snapshot();
  ASSERT_TRUE(snapshot_taken(*log));
  EXPECT_TRUE(eventually([&] { return log->status().first_index > 5; }));
}

// A state that is too large to be copied each time: the log relies on the machine's own file.
class LargeState : public SnapshotTest {
 protected:
  Options large() const {
    Options changed = often();
    changed.max_snapshot_copy_bytes = 0;
    return changed;
  }
  bool copies() const { return !std::filesystem::is_empty(raft_dir() / "snapshots"); }
  void grow(Options options, int first, int count, std::uint64_t snapshots) {
    FakeStateMachine state_machine(state_file());
    auto log = open_log(std::move(options), state_machine);
    ASSERT_TRUE(log);
    for (int i = first; i < first + count; ++i)
      propose_many(*log, i, 1);
    ASSERT_TRUE(snapshot_taken(*log, snapshots));
  }
};

TEST_F(LargeState, CompactsTheLogWithoutACopy) {
  grow(large(), 0, 110, 3);
  EXPECT_FALSE(copies());
  FakeStateMachine state_machine(state_file());
  auto log = open_log(large(), state_machine);
  ASSERT_TRUE(log);
  EXPECT_GT(log->status().first_index, 20u);
  EXPECT_EQ(state_machine.restore_count, 0);
  EXPECT_EQ(state_machine.committed_commands().size(), 110u);
  EXPECT_TRUE(propose_async(*log, "next").get());
}

TEST_F(LargeState, RemovesCopiesFromWhenItWasSmaller) {
  grow(often(), 0, 50, 1);
  EXPECT_TRUE(copies());
  grow(large(), 50, 50, 1);
  EXPECT_FALSE(copies());
  grow(often(), 100, 50, 1);
  EXPECT_TRUE(copies());
  std::filesystem::remove(state_file());
  FakeStateMachine state_machine(state_file());
  auto log = open_log(often(), state_machine);
  ASSERT_TRUE(log);
  EXPECT_EQ(state_machine.committed_commands().size(), 150u);
}

TEST_F(LargeState, RejectsALostOrOldStateWithAnExplanation) {
  grow(large(), 0, 10, 0);
  std::filesystem::copy(state_file(), temp_dir.path() / "old");
  grow(large(), 10, 100, 3);
  FakeStateMachine none(temp_dir.path() / "none");
  FakeStateMachine old(temp_dir.path() / "old");
  for (FakeStateMachine* state_machine : {&none, &old}) {
    const Error error = expect_open_error(large(), *state_machine);
    EXPECT_EQ(error.code, Code::corruption);
    EXPECT_THAT(error, HasReason("state_behind_log_start"));
  }
  FakeStateMachine state_machine(state_file());
  EXPECT_TRUE(open_log(large(), state_machine)) << "nothing was changed";
}

TEST_F(LargeState, KeepsTheLogIfTheStateCannotBeSynced) {
  FakeStateMachine state_machine(state_file());
  std::atomic<int> tries = 0;
  state_machine.on_write_snapshot = [&]() -> Result<> {
    ++tries;
    return fail(Code::unavailable, "no");
  };
  auto log = open_log(large(), state_machine);
  ASSERT_TRUE(log);
  propose_many(*log, 0, 100);
  EXPECT_TRUE(eventually([&] { return tries == 1; }));
  propose_many(*log, 100, 100);
  EXPECT_EQ(log->status().snapshots_taken, 0u);
  EXPECT_LE(log->status().first_index, 2u);
}

// --- in a cluster ---

TEST_F(ClusterTest, LaggingNodeInstallsASnapshot) {
  configure_cluster(3);
  for (auto& [id, node] : nodes) {
    node.options.snapshot_threshold_entries = 100;
    node.options.trailing_entries = 10;
  }
  start_all();
  const NodeNumber away = find_follower();
  propose_many(log(away), 0, 10);
  stop(away);
  for (int i = 0; i < 10; ++i)
    propose_many(log(wait_for_leader()), 10 + 100 * i, 100);
  start(away);
  expect_replicas_converge();
  EXPECT_GE(nodes[away].state_machine->restore_count, 1);
  stop(away);
  start(away);
  expect_replicas_converge();
}

// The state is too large to be copied each time the log is truncated.
class LargeStateCluster : public ClusterTest {
 protected:
  void found_large(NodeNumber count) {
    configure_cluster(count);
    for (auto& [id, node] : nodes) {
      node.options.max_snapshot_copy_bytes = 0;
      node.options.snapshot_threshold_entries = 100;
      node.options.trailing_entries = 10;
    }
  }
  // Enough for several truncations.
  void write(int first, int count = 1000) {
    for (int i = 0; i < count; i += 50)
      propose_many(log(wait_for_leader()), first + i, 50);
  }
  void lose_state(NodeNumber id) { std::filesystem::remove(temp_dir.path() / fmt::format("{}.state", id)); }
  // The leader last, so that no election adds an entry.
  void stop_all() {
    const NodeNumber leader_id = leader();
    for (auto& [id, node] : nodes)
      if (id != leader_id) stop(id);
    if (leader_id != 0) stop(leader_id);
  }
  void stop_all_and_lose_states_except(const std::set<NodeNumber>& survivors) {
    stop_all();
    for (auto& [id, node] : nodes)
      if (!survivors.contains(id)) lose_state(id);
  }
  // All running nodes apply the same entries, and truncate their logs there.
  void truncate_logs() {
    expect_replicas_converge();
    EXPECT_TRUE(eventually([&] {
      std::set<Index> indexes;
      for (auto& [id, node] : nodes) {
        if (!node.log) continue;
        node.log->request_snapshot();
        const Status status = node.log->status();
        indexes.insert({status.snapshot_index, status.last_index});
      }
      return indexes.size() == 1;
    }));
  }
  // Only a node that has led for an election timeout without interruption reports this trouble.
  bool leader_reports(std::string_view text) {
    return eventually([&] {
      const NodeNumber leader_id = leader();
      return leader_id != 0 && log(leader_id).status().error.contains(text);
    });
  }
  // Waits until these nodes have fetched a state, and expects all commands on all nodes.
  void expect_recovery(const std::set<NodeNumber>& lost, int count) {
    for (const NodeNumber id : lost) {
      ASSERT_TRUE(eventually([&] { return nodes[id].state_machine->restore_count >= 1; }))
          << "node " << id << " has no state in term " << log(id).status().term;
    }
    expect_replicas_converge();
    for (auto& [id, node] : nodes) {
      expect_all(id, count);
      EXPECT_EQ(log(id).status().error, "");
    }
  }
  void expect_all(NodeNumber id, int count) {
    const auto all = command_counts(id);
    for (int i = 0; i < count; ++i)
      ASSERT_TRUE(all.contains("command " + std::to_string(i))) << i;
  }
  bool has_copies(NodeNumber id) { return !std::filesystem::is_empty(nodes[id].options.directory / "snapshots"); }
};

TEST_F(LargeStateCluster, NodeCatchesUpFromTheLog) {
  found_large(3);
  start_all();
  const NodeNumber away = find_follower();
  const Term term = log(away).status().term;
  write(0, 200);
  stop(away);
  write(200);
  start(away);
  expect_replicas_converge();
  // After an election a snapshot is correct too: the new leader does not know which entries this node lacks.
  if (log(away).status().term != term) return;
  EXPECT_EQ(nodes[away].state_machine->restore_count, 0);
  for (NodeNumber id = 1; id <= 3; ++id)
    EXPECT_FALSE(has_copies(id)) << "node " << id;
}

TEST_F(LargeStateCluster, LaggingNodeInstallsACopyDuringWrites) {
  found_large(3);
  for (auto& [id, node] : nodes)
    node.options.snapshot_threshold_bytes =
        2000;  // the limit for the entries that the leader keeps for a disconnected node
  start_all();
  const NodeNumber away = find_follower();
  write(0, 200);
  stop(away);
  write(200);
  start(away);
  write(1200);
  expect_replicas_converge();
  EXPECT_GE(nodes[away].state_machine->restore_count, 1);
  expect_all(away, 2200);
  stop(away);
  start(away);
  expect_replicas_converge();
}

TEST_F(LargeStateCluster, NodeThatLostItsStateFetchesItFromAnother) {
  found_large(3);
  start_all();
  write(0);
  int written = 1000;
  for (const bool is_leader : {false, true}) {
    for (const bool idle : {false, true}) {
      SCOPED_TRACE(fmt::format("leads {}, idle {}", is_leader, idle));
      expect_replicas_converge();
      const NodeNumber lost = is_leader ? wait_for_leader() : find_follower();
      stop(lost);
      lose_state(lost);
      start(lost);
      if (!idle) write(std::exchange(written, written + 300), 300);
      EXPECT_TRUE(eventually([&] { return nodes[lost].state_machine->restore_count >= 1; }));
      expect_replicas_converge();
      expect_all(lost, written);
      EXPECT_EQ(membership(lost, lost), MemberType::voter);
    }
  }
}

// The last acknowledged commands are only in the logs of these two nodes.
TEST_F(LargeStateCluster, TwoOfThreeNodesThatLostTheirStateFetchItFromTheThird) {
  found_large(3);
  start_all();
  write(0);
  expect_replicas_converge();  // a write needs only two nodes
  stop(3);
  propose_many(log(wait_for_leader()), 1000, 20);
  stop_all_and_lose_states_except({3});
  start_all();
  expect_recovery({1, 2}, 1020);
}

// The node with the state needs the very first entry that the others have kept, and they have restarted since.
TEST_F(LargeStateCluster, NodeWithTheOnlyStateCatchesUpFromTheFirstEntryThatWasKept) {
  found_large(3);
  start_all();
  write(0, 50);
  truncate_logs();
  stop_all();  // the following entries are in new files
  start(1);
  start(2);
  for (int i = 50; i < 160; i += 10)  // enough for one truncation, which keeps the entries after the last one
    propose_many(log(wait_for_leader()), i, 10);
  for (const NodeNumber id : {1, 2})
    ASSERT_TRUE(eventually([&] { return log(id).status().snapshots_taken == 1; }));
  stop_all_and_lose_states_except({3});
  start_all();
  expect_recovery({1, 2}, 160);
}

TEST_F(LargeStateCluster, NodeWithTheOnlyStateCatchesUpFromTheLogThatBeginsEarliest) {
  found_large(3);
  nodes[2].options.snapshot_threshold_entries = 0;
  start_all();
  write(0, 50);
  truncate_logs();
  stop_all();
  start(1);
  start(2);
  write(50, 500);
  expect_replicas_converge();
  stop_all_and_lose_states_except({3});
  nodes[2].options.election_timeout *= 10;  // node 1 is elected, and no longer has the entries that node 3 needs
  start_all();
  expect_recovery({1, 2}, 550);
}

// The commands between that state and the logs are lost. Other leaders would not help.
TEST_F(LargeStateCluster, LeaderStaysAndReportsThatTheOnlyStateIsTooOld) {
  found_large(3);
  start_all();
  expect_replicas_converge();
  stop_all();
  start(1);
  start(2);
  write(0, 500);
  truncate_logs();
  stop_all_and_lose_states_except({3});
  start_all();
  EXPECT_TRUE(leader_reports("that of node 3 is older than the beginning of the log"))
      << "in term " << log(1).status().term;
}

TEST_F(LargeStateCluster, LeaderStaysUntilTheNodeWithTheOnlyStateIsBack) {
  found_large(3);
  start_all();
  write(0, 50);
  truncate_logs();
  stop_all_and_lose_states_except({3});
  start(1);
  start(2);
  ASSERT_TRUE(leader_reports("start a node that has one")) << "in term " << log(1).status().term;
  start(3);
  expect_recovery({1, 2}, 50);
}

TEST_F(LargeStateCluster, ObserverWithTheOnlyStateCanBePromoted) {
  found_large(3);
  start_all();
  ASSERT_TRUE(eventually([&] {
    return change_membership(3, {.kind = MembershipChange::Kind::demote, .node_id = 3}) ||
           (!log(3).status().members.empty() && membership(3, 3) == MemberType::observer);
  }));
  write(0, 50);
  truncate_logs();
  stop_all_and_lose_states_except({3});
  start_all();
  ASSERT_TRUE(leader_reports("cluster promote 3")) << "in term " << log(1).status().term;
  // After a change of the leader, the outcome of a request is unknown.
  ASSERT_TRUE(eventually([&] {
    return change_membership(3, {.kind = MembershipChange::Kind::promote, .node_id = 3}) ||
           membership(3, 3) != MemberType::observer;
  }));
  expect_recovery({1, 2}, 50);
}

TEST_F(LargeStateCluster, ThreeOrFourOfFiveNodesThatLostTheirStateFetchIt) {
  found_large(5);
  start_all();
  int written = 0;
  const auto lose = [&](const std::set<NodeNumber>& lost, const std::set<NodeNumber>& survivors) {
    write(written, 50);
    truncate_logs();
    for (const NodeNumber id : survivors)
      stop(id);
    propose_many(log(wait_for_leader()), written + 50, 20);
    written += 70;
    stop_all_and_lose_states_except(survivors);
    start_all();
    expect_recovery(lost, written);
  };
  ASSERT_NO_FATAL_FAILURE(lose({1, 2, 3}, {4, 5}));
  lose({2, 3, 4, 5}, {1});
}

// Nodes 1 and 2 have no room for a snapshot, so they stay without a state.
TEST_F(LargeStateCluster, NodeWithTheOnlyStateKeepsLeadershipAndVote) {
  found_large(3);
  start_all();
  write(0, 50);
  truncate_logs();
  stop_all_and_lose_states_except({3});
  for (const NodeNumber id : {1, 2})
    nodes[id].options.min_free_bytes = std::numeric_limits<std::uint64_t>::max() / 2;
  start_all();
  const auto is_rejected = [&](const MembershipChange& request, const HasReason& reason) {
    return eventually([&] {
      if (leader() != 3) return false;
      const auto done = change_membership(3, request, milliseconds(100));
      return !done && reason.matches(done.error());
    });
  };
  EXPECT_TRUE(is_rejected({.kind = MembershipChange::Kind::transfer_leadership, .node_id = 1},
                          HasReason("node_without_state_cannot_lead", {{"node", 1}})));
  EXPECT_TRUE(is_rejected({.kind = MembershipChange::Kind::step_down}, HasReason("no_other_voter_can_lead")));
  EXPECT_TRUE(is_rejected({.kind = MembershipChange::Kind::remove, .node_id = 3}, HasReason("only_voter_with_state")));
  EXPECT_TRUE(is_rejected({.kind = MembershipChange::Kind::demote, .node_id = 3}, HasReason("only_voter_with_state")));
}

}  // namespace
}  // namespace cc::consensus
