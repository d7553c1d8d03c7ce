#include "store/consensus/simulation/simulation.h"

#include <algorithm>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "store/consensus/raft_entry.h"
#include "store/consensus/simulation/cluster.h"
#include "store/consensus/simulation/partial_failures.h"

namespace cc::consensus::simulation {
namespace {

constexpr std::uint64_t kFaults = 100;
// Limits of a recovery. A leader repeats the offer of a snapshot after 20 election timeouts.
constexpr std::uint64_t kRecoverySteps = 300 * kStepsPerElectionTimeout, kRecoveryElections = 50;
constexpr std::uint64_t kStepsUntilOperatorActs = 10 * kStepsPerElectionTimeout;

Options random_settings(const Scenario& scenario, World& world) {
  Options settings;
  settings.directory = "/nonexistent";
  settings.join_existing = true;
  settings.cluster_secret = "not used";
  if (world.random_bool(0.5)) settings.tls_certificate_file = "not used";  // only voters are trusted
  settings.election_timeout = kStepsPerElectionTimeout * kStepDuration;
  settings.heartbeat_interval = 4 * kStepsPerRaftTick * kStepDuration;
  if (scenario.inject_state_file_loss || world.random_bool(0.5))
    settings.snapshot_threshold_bytes = 500 + world.random_up_to(2000);
  if (scenario.inject_state_file_loss || world.random_bool(0.5)) settings.max_snapshot_copy_bytes = 0;
  settings.trailing_entries = static_cast<unsigned>(world.random_up_to(10));
  return settings;
}

class FaultSchedule {
 public:
  FaultSchedule(const Scenario& scenario, Cluster& cluster)
      : scenario_(scenario), cluster_(cluster), world_(cluster.world) {}
  void run();
  std::string describe() const;

 private:
  void propose(Node& node);
  void run_workload();
  void inject_fault();
  void inject_partial_failure(Node& node);
  void crash_repeatedly(Node& node);
  void transfer_leadership(const Node& to);
  void transfer_leadership_late(Node& to);
  void lose_state(Node& node);
  void lose_states_except(Node& survivor);
  bool is_membership_stable(const RaftNode& leader) const;
  void retire_former_members(const RaftNode& leader);
  bool is_replacing_member(const RaftNode& leader) const;
  void lose_data_directory();
  void change_members();
  void start_all();
  void stop_minority();
  void recover();
  bool has_recovered(Index committed_before) const;
  bool needs_operator(const RaftNode& leader) const;
  void restore_lost_states();

  const Scenario& scenario_;
  Cluster& cluster_;
  World& world_;
  std::uint64_t commands_ = 0;
  std::uint64_t change_deadline_ = 0;  // the last request to change the members cannot begin after this step
};

void FaultSchedule::propose(Node& node) {
  node.propose(fmt::format("command {}", ++commands_));
}

// Proposals and reads, at any node.
void FaultSchedule::run_workload() {
  for (std::uint64_t n = 1 + world_.random_up_to(14); n > 0; --n) {
    propose(cluster_.random_node());
    Node& node = cluster_.random_node();
    if (world_.random_bool(0.3)) node.start_read();
    // A false report that the leader has exited.
    if (world_.random_bool(0.02) && node.raft() != nullptr && !scenario_.inject_partial_failures)
      node.replica()->on_peer_exited(node.raft()->leader());
    cluster_.run(1 + world_.random_up_to(14));
  }
}

void FaultSchedule::inject_fault() {
  Node& node = cluster_.random_node();
  switch (world_.random_up_to(scenario_.inject_membership_changes ? 18 : 13)) {
    case 0:  // stop or start
      node.replica() != nullptr ? node.crash() : node.start();
      break;
    case 1:  // restart
      node.crash();
      node.start();
      break;
    case 2:
      cluster_.unblock_all_links();
      break;
    case 3:  // a node is cut off
      for (const auto& other : cluster_.nodes)
        cluster_.block_link(node, *other);
      [[fallthrough]];
    case 4:  // a node can send, but not receive
      for (const auto& other : cluster_.nodes)
        cluster_.block_link(*other, node);
      break;
    case 5:  // the network is slow or loses messages
      cluster_.faults.loss_probability = world_.random_bool(0.5) ? 0 : 0.3;
      cluster_.faults.max_delay_steps = world_.random_bool(0.5) ? 3 : 80;
      cluster_.faults.bytes_per_step = world_.random_bool(0.8) ? 0 : kSlowLinkBytesPerStep;
      break;
    case 6:  // disks are slow, all or one; a write fails
      world_.max_write_steps = world_.random_bool(0.5) ? 5 : 150;
      node.disk.faults.slowdown_factor = world_.random_bool(0.5) ? 1 : 20;
      node.disk.faults.fail_next_write = world_.random_bool(0.3);
      break;
    case 7:
      if (node.replica() != nullptr) node.replica()->request_snapshot();
      if (world_.random_bool(0.3)) inject_partial_failure(node);
      break;
    case 8:
      scenario_.delay_leadership_transfers ? transfer_leadership_late(node) : transfer_leadership(node);
      break;
    case 9:  // power failure
      if (!world_.random_bool(0.3)) break;
      for (const auto& other : cluster_.nodes)
        other->crash();
      break;
    case 10:  // one direction between two nodes
      cluster_.block_link(cluster_.random_node(), node);
      break;
    case 11:
      crash_repeatedly(node);
      break;
    case 12:
      if (scenario_.inject_state_file_loss) return lose_states_except(node);
      if (world_.random_bool(0.5)) lose_state(node);
      break;
    case 13:  // Pause the faults, so that the next ones hit a working cluster.
      cluster_.clear_faults();
      start_all();
      break;
    case 14:
    case 15:
      if (scenario_.inject_data_dir_loss) lose_data_directory();
      [[fallthrough]];
    default:
      change_members();
  }
}

// The faults of partial_failures.h, together with all others. Then nothing is expected of them but safety.
void FaultSchedule::inject_partial_failure(Node& node) {
  switch (world_.random_up_to(5)) {
    case 0:
      node.disk.hangs_until_step = world_.current_step + world_.random_up_to(10 * kStepsPerElectionTimeout);
      break;
    case 1:
      node.disk.faults.sync_delay_steps = world_.random_up_to(kStepsPerElectionTimeout);
      break;
    case 2:
      node.disk.faults.commit_delay_steps = world_.random_up_to(2 * kStepsPerElectionTimeout);
      break;
    case 3:
      node.disk.faults.fail_all_writes = true;
      break;
    case 4:
      node.propose(fmt::format("{} command {}", kSlowCommandPrefix, ++commands_));
      break;
    default:
      node.propose(make_large_command(++commands_));
  }
}

// Each process ends while its requests are in progress.
void FaultSchedule::crash_repeatedly(Node& node) {
  for (std::uint64_t n = 2 + world_.random_up_to(2); n > 0; --n) {
    node.crash();
    node.start();
    propose(node);
    node.start_read();
    cluster_.run(1 + world_.random_up_to(30));
  }
}

// Sometimes the message that asks the node to campaign is late.
void FaultSchedule::transfer_leadership(const Node& to) {
  Node* const leader = cluster_.leader();
  if (leader == nullptr) return;
  Node& target = world_.random_bool(0.5) ? *leader : cluster_.random_node();
  if (target.replica() == nullptr) return;
  target.replica()->change_membership({.kind = MembershipChange::Kind::transfer_leadership, .node_id = to.id()},
                                      kRequestTimeout, [](auto) {});
  const double hold_probability =
      std::exchange(cluster_.hold_probability, world_.random_bool(0.5) ? 1 : cluster_.hold_probability);
  cluster_.run(1);
  cluster_.hold_probability = hold_probability;
  ++cluster_.history.event_counts.leadership_transfers;
}

// The node is down until the leader has given up the transfer and truncated its log. Then its disk is so slow that
// the installation of the snapshot may take longer than an election timeout.
void FaultSchedule::transfer_leadership_late(Node& to) {
  recover();
  Node& leader = *cluster_.leader();
  if (&leader == &to) return;
  leader.replica()->change_membership({.kind = MembershipChange::Kind::transfer_leadership, .node_id = to.id()},
                                      kRequestTimeout, [](auto) {});
  const double hold_probability = std::exchange(cluster_.hold_probability, 1);
  cluster_.run(1);
  cluster_.hold_probability = hold_probability;
  to.crash();
  cluster_.run(4 * kStepsPerElectionTimeout);
  run_workload();
  run_workload();
  leader.replica()->request_snapshot();
  run_workload();
  to.disk.faults.slowdown_factor = 60;
  to.start();
  cluster_.run(6 * kStepsPerElectionTimeout);
  ++cluster_.history.event_counts.leadership_transfers;
}

// --- lost states ---

void FaultSchedule::lose_state(Node& node) {
  node.lose_state_file();
  node.start();
  ++cluster_.history.event_counts.state_file_losses;
}

// The node with the only state is behind: sometimes a little, sometimes more than the logs of the others have.
void FaultSchedule::lose_states_except(Node& survivor) {
  recover();
  survivor.crash();
  for (std::uint64_t n = world_.random_up_to(8); n > 0; --n)
    run_workload();
  for (const auto& node : cluster_.nodes) {
    if (node->replica() != nullptr && world_.random_bool(0.6))
      node->replica()->request_snapshot();  // keeps no entries for members
  }
  run_workload();
  for (const auto& node : cluster_.nodes) {
    if (node.get() != &survivor) lose_state(*node);
  }
  recover();
}

// The leader reports that it cannot get a state, and that is true: no voter with a state can catch up from the log of
// any voter.
bool FaultSchedule::needs_operator(const RaftNode& leader) const {
  if (leader.missing_state_message().empty()) return false;
  Index first = leader.first_index();
  std::optional<Index> latest_state;
  for (const Member& member : leader.members().items) {
    const RaftNode* const raft = cluster_.node(member.node_id).raft();
    if (raft == nullptr || member.type != MemberType::voter) continue;
    if (raft->last_index() == leader.last_index()) first = std::min(first, raft->first_index());
    if (!raft->needs_snapshot()) latest_state = std::max(latest_state.value_or(0), raft->commit_index());
  }
  return !latest_state || *latest_state + 1 < first;
}

void FaultSchedule::restore_lost_states() {
  for (const auto& node : cluster_.nodes) {
    if (node->retired || (node->raft() != nullptr && !node->raft()->needs_snapshot())) continue;
    node->restore_lost_state_file();
    node->start();
  }
}

// --- members ---

// No change is in progress, and the disk of each member shows that the last one is committed.
bool FaultSchedule::is_membership_stable(const RaftNode& leader) const {
  if (leader.has_pending_membership_change() || world_.current_step < change_deadline_) return false;
  if (leader.members().find_by_node_id(leader.leader()) == nullptr) return false;  // only with a broken rule
  const Index index = leader.membership_log_index();
  return std::ranges::all_of(leader.members().items, [&](const Member& member) {
    const Disk& disk = cluster_.node(member.node_id).disk;
    if (disk.member_id != member.member_id || member.type == MemberType::joining) return false;
    if (index > 1 && std::max(disk.commit_index, disk.log.snapshot.index) < index) return false;
    Index entry_index = disk.log.first_index;
    return std::ranges::none_of(disk.log.entries, [&](const Entry& entry) {
      return entry_index++ > index && decode_membership_entry(entry).value();
    });
  });
}

void FaultSchedule::retire_former_members(const RaftNode& leader) {
  for (const auto& node : cluster_.nodes) {
    if (leader.members().find_by_node_id(node->id()) != nullptr) continue;
    node->crash();
    node->retired = true;
  }
}

bool FaultSchedule::is_replacing_member(const RaftNode& leader) const {
  return std::ranges::any_of(leader.members().items, [&](const Member& member) {
    return !is_placeholder_member_id(member.member_id) &&
           cluster_.node(member.node_id).disk.member_id != member.member_id;
  });
}

// A cluster survives the loss of a directory only if the other voters have everything, so only one is lost at a time.
void FaultSchedule::lose_data_directory() {
  const Node* const leader = cluster_.leader();
  if (leader == nullptr || leader->raft()->is_sole_voter() || !is_membership_stable(*leader->raft())) return;
  retire_former_members(*leader->raft());
  Node& node = cluster_.random_node();
  node.lose_data_directory();
  node.start();
  ++cluster_.history.event_counts.data_dir_losses;
}

void FaultSchedule::change_members() {
  Node* const leader = cluster_.leader();
  if (leader == nullptr || world_.current_step < change_deadline_ || is_replacing_member(*leader->raft())) return;
  if (is_membership_stable(*leader->raft()) && world_.random_bool(0.5)) retire_former_members(*leader->raft());
  const MemberList& members = leader->raft()->members();
  const Member& member = members.items[world_.random_up_to(members.items.size() - 1)];
  MembershipChange change{.kind = MembershipChange::Kind::remove, .node_id = member.node_id};
  if (members.items.size() <= 1 + world_.random_up_to(5)) {
    const Node& added = cluster_.add_node();
    const bool is_voter = !scenario_.join_as_observers && world_.random_bool(0.8);
    change = {.kind = is_voter ? MembershipChange::Kind::add_voter : MembershipChange::Kind::add_observer,
              .node_id = added.id(),
              .address = added.options.advertise_address};
  } else if (member.type != MemberType::observer) {
    if (world_.random_bool(0.5)) change.kind = MembershipChange::Kind::demote;
  } else if (!scenario_.join_as_observers && world_.random_bool(0.7)) {
    change.kind = MembershipChange::Kind::promote;
  }
  Node& target = world_.random_bool(0.7) ? *leader : cluster_.random_node();
  if (target.replica() == nullptr) return;
  change_deadline_ =
      std::max(target.clock.current_step(), leader->clock.current_step()) + 2 * (kRequestTimeout / kStepDuration);
  target.replica()->change_membership(std::move(change), kRequestTimeout,
                                      [this, forwarded = &target != leader](const Result<>& done) {
                                        if (done || !forwarded) change_deadline_ = {};
                                      });
}

// --- recovery ---

void FaultSchedule::start_all() {
  for (const auto& node : cluster_.nodes)
    node->start();
}

void FaultSchedule::stop_minority() {
  for (std::uint64_t down = 0; down < (scenario_.node_count - 1) / 2; ++down) {
    Node& node = cluster_.random_node();
    node.crash();
    node.retired = true;
  }
}

// There is a leader that commits new entries and can change members, and all members have almost everything, and
// know it.
bool FaultSchedule::has_recovered(Index committed_before) const {
  const Node* const leader = cluster_.leader();
  if (leader == nullptr || leader->visible_index() < committed_before + 5) return false;
  if (leader->raft()->has_pending_membership_change()) return false;
  return std::ranges::all_of(leader->raft()->members().items, [&](const Member& member) {
    const Node& node = cluster_.node(member.node_id);
    if (node.retired) return true;
    return node.raft() != nullptr && !node.raft()->needs_snapshot() && member.member_id == node.disk.member_id &&
           member.type != MemberType::joining && node.visible_index() + 5 >= leader->visible_index() &&
           !node.clock.is_stalled() && node.disk.hangs_until_step < world_.current_step &&
           !node.replica()->is_local_read_stale();
  });
}

// Clears all faults, and waits until the cluster works. The simulated operator restores lost states only if a node
// requests it.
void FaultSchedule::recover() {
  cluster_.clear_faults();
  const double hold_probability = std::exchange(cluster_.hold_probability, 0);
  start_all();
  const Index committed = cluster_.history.max_applied_index();
  const std::uint64_t start_step = world_.current_step, elections = cluster_.history.event_counts.elections;
  for (std::uint64_t last_without_error = start_step; !has_recovered(committed); cluster_.run(20)) {
    if (world_.current_step - start_step > kRecoverySteps)
      throw InvariantViolation{"no recovery after the faults ended"};
    if (cluster_.history.event_counts.elections - elections > kRecoveryElections)
      throw InvariantViolation{"leadership moves from node to node after the faults ended"};
    Node* const leader = cluster_.leader();
    if (leader != nullptr && leader->raft()->can_accept_proposals()) propose(*leader);
    const bool cannot_start =
        std::ranges::any_of(cluster_.nodes, [](const auto& node) { return node->needs_state_restore(); });
    if (leader == nullptr || !needs_operator(*leader->raft())) last_without_error = world_.current_step;
    if (cannot_start || world_.current_step - last_without_error > kStepsUntilOperatorActs) restore_lost_states();
  }
  cluster_.hold_probability = hold_probability;
}

std::string FaultSchedule::describe() const {
  std::string out;
  for (const auto& node : cluster_.nodes) {
    const RaftNode* const raft = node->raft();
    if (raft == nullptr) continue;
    out += fmt::format(
        "\n  node {}: {} in term {}, log {} to {}, commit {}, applied {}, snapshot {}{}{}; members at {}:", node->id(),
        to_string(raft->role()), raft->term(), raft->first_index(), raft->last_index(), raft->commit_index(),
        raft->applied_index(), raft->snapshot_index(),
        raft->needs_snapshot()                   ? ", no state "
        : node->replica()->is_local_read_stale() ? ", stale "
                                                 : "",
        raft->missing_state_message(), raft->membership_log_index());
    for (const Member& member : raft->members().items) {
      const bool same_directory = cluster_.node(member.node_id).disk.member_id == member.member_id;
      out +=
          fmt::format(" {} ({}{})", member.node_id, to_string(member.type), same_directory ? "" : ", other directory");
    }
  }
  return out;
}

void FaultSchedule::run() {
  cluster_.bootstrap(scenario_.node_count);
  cluster_.run(3 * kStepsPerElectionTimeout);
  if (scenario_.inject_partial_failures) {
    cluster_.hold_probability = 0;
    return run_partial_failure_scenarios(cluster_, [this] { run_workload(); }, [this] { recover(); });
  }
  for (std::uint64_t i = 0; i < kFaults; ++i) {
    run_workload();
    if (world_.random_bool(0.15)) {
      cluster_.clear_faults();
      start_all();
      cluster_.run(world_.random_up_to(6 * kStepsPerElectionTimeout));
      // Otherwise the rest of the schedule would commit nothing.
      const Node* const leader = cluster_.leader();
      if (leader == nullptr || !leader->raft()->missing_state_message().empty()) recover();
    }
    inject_fault();
  }
  if (scenario_.minority_down) stop_minority();
  recover();
}

}  // namespace

std::optional<std::string> find_invariant_violation(const Scenario& scenario, std::uint64_t seed,
                                                    const DurabilityOptions& durability, EventCounts& event_counts) {
  // Different scenarios do not repeat each other's faults.
  World world(hash64(fmt::format("{} {} {} {} {} {} {}", seed, scenario.node_count, scenario.minority_down,
                                 scenario.inject_membership_changes, scenario.inject_data_dir_loss,
                                 scenario.join_as_observers, scenario.inject_state_file_loss)),
              durability);
  History history(event_counts);
  Cluster cluster(world, history, random_settings(scenario, world));
  FaultSchedule schedule(scenario, cluster);
  try {
    schedule.run();
  } catch (const InvariantViolation& found) {
    return found.message + schedule.describe();
  }
  return std::nullopt;
}

}  // namespace cc::consensus::simulation
