// Breaks each rule that raft-rs needs from its caller once, in engine/src/rules.rs or in the simulated storage. The
// simulation must detect each. Not part of the usual tests: script/soak --rules
#include <iostream>

#include <gtest/gtest.h>

#include "base/log.h"
#include "store/consensus/engine/cc_raft.h"
#include "store/consensus/simulation/simulation.h"

extern "C" void cc_raft_break_rule(std::uint32_t rule);  // only with the crate's feature breakable-rules

namespace cc::consensus::simulation {
namespace {

// The numbers must equal those in engine/src/rules.rs.
enum class Rule : std::uint32_t {
  committed_members,
  snapshot_lists_receiver,
  step_down,
  no_messages_during_snapshot,
  no_ticks_before_persisted,
  own_messages_only,
  none,
};

class BrokenRule : public testing::Test {
 protected:
  BrokenRule() {
    cc_raft_set_panic_hook(nullptr);
    set_log_level(LogLevel::off);
  }
  ~BrokenRule() override { cc_raft_break_rule(static_cast<std::uint32_t>(Rule::none)); }

  // Simulates clusters until one violates a guarantee.
  static void expect_violation(const Scenario& scenario, Rule rule, const DurabilityOptions& storage_rules) {
    constexpr std::uint64_t kMaxClusters = 20'000;
    cc_raft_break_rule(static_cast<std::uint32_t>(rule));
    EventCounts counters;
    for (std::uint64_t seed = 1; seed <= kMaxClusters; ++seed) {
      const auto violation = find_invariant_violation(scenario, seed, storage_rules, counters);
      if (!violation) continue;
      std::cout << "noticed by cluster " << seed << ": " << violation->substr(0, violation->find('\n')) << std::endl;
      return;
    }
    ADD_FAILURE() << kMaxClusters << " clusters did not notice";
  }
};

constexpr Scenario kLateTransfers{.node_count = 3, .delay_leadership_transfers = true};
constexpr Scenario kChangingMembers{.node_count = 3, .inject_membership_changes = true};
constexpr Scenario kLostDirectories{.node_count = 3, .inject_membership_changes = true, .inject_data_dir_loss = true};

TEST_F(BrokenRule, RestartedNodeKnowsThatMembershipChangesAreCommitted) {
  // A caller that passes the commit index hides this error.
  expect_violation(kChangingMembers, Rule::committed_members, {.persists_commit_index = false});
}
TEST_F(BrokenRule, RestartedNodeKnowsThatTheLastMembershipChangeIsCommitted) {
  expect_violation(kLostDirectories, Rule::none, {.persists_commit_index = false});
}
TEST_F(BrokenRule, VoteIsOnDiskBeforeMessagesAreSent) {
  expect_violation({.node_count = 1, .inject_membership_changes = true, .join_as_observers = true}, Rule::none,
                   {.syncs_vote = false});
}
TEST_F(BrokenRule, SnapshotListsItsReceiver) {
  expect_violation(kChangingMembers, Rule::snapshot_lists_receiver, {});
}
TEST_F(BrokenRule, LeaderWithoutAVoteStepsDown) {
  expect_violation(kChangingMembers, Rule::step_down, {});
}
TEST_F(BrokenRule, NoMessagesWhileASnapshotIsWritten) {
  expect_violation(kLateTransfers, Rule::no_messages_during_snapshot, {});
}
TEST_F(BrokenRule, NoTicksWhileEntriesAreWritten) {
  expect_violation(kLateTransfers, Rule::no_ticks_before_persisted, {});
}
TEST_F(BrokenRule, NoMessagesForAnotherNode) {
  expect_violation(kLostDirectories, Rule::own_messages_only, {});
}

}  // namespace
}  // namespace cc::consensus::simulation
