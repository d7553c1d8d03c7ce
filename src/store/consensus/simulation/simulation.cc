#include "store/consensus/simulation/simulation.h"

#include <algorithm>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "store/consensus/raft_entry.h"
#include "store/consensus/simulation/cluster.h"
#include "store/consensus/simulation/half_failures.h"

namespace cc::consensus::simulation {
namespace {

constexpr std::uint64_t kFaults = 100;
// Limits of a recovery. A leader repeats the offer of a snapshot after 20 election timeouts.
constexpr std::uint64_t kRecoverySteps = 300 * kStepsOfATimeout, kRecoveryElections = 50;
constexpr std::uint64_t kStepsUntilOperatorActs = 10 * kStepsOfATimeout;

Options random_settings(const Scenario& scenario, World& world) {
  Options settings;
  settings.directory = "/nonexistent";
  settings.join = true;
  settings.secret = "not used";
  if (world.chance(0.5)) settings.tls_certificate_file = "not used";  // only voters are trusted
  settings.election_timeout = kStepsOfATimeout * kStep;
  settings.heartbeat_interval = 4 * kStepsOfATick * kStep;
  if (scenario.states_are_lost || world.chance(0.5)) settings.snapshot_after_bytes = 500 + world.random(2000);
  if (scenario.states_are_lost || world.chance(0.5)) settings.copied_state = 0;
  settings.trailing_entries = static_cast<unsigned>(world.random(10));
  return settings;
}

class Schedule {
 public:
  Schedule(const Scenario& scenario, Cluster& cluster)
      : scenario_(scenario), cluster_(cluster), world_(cluster.world) {}
  void run();
  std::string describe() const;

 private:
  void propose(Node& node);
  void work();
  void inject_fault();
  void fail_half(Node& node);
  void crash_repeatedly(Node& node);
  void transfer_leadership(const Node& to);
  void transfer_leadership_late(Node& to);
  void lose_state(Node& node);
  void lose_states_except(Node& kept);
  bool members_are_settled(const RaftNode& leader) const;
  void retire_former_members(const RaftNode& leader);
  bool replaces_folder(const RaftNode& leader) const;
  void lose_folder();
  void change_members();
  void start_all();
  void stop_minority();
  void recover();
  bool has_recovered(Index committed_before) const;
  bool needs_operator(const RaftNode& leader) const;
  void put_states_back();

  const Scenario& scenario_;
  Cluster& cluster_;
  World& world_;
  std::uint64_t commands_ = 0;
  std::uint64_t change_ends_ = 0;  // the last request to change the members cannot begin after this step
};

void Schedule::propose(Node& node) {
  node.propose(fmt::format("command {}", ++commands_));
}

// Proposals and reads, at any node.
void Schedule::work() {
  for (std::uint64_t n = 1 + world_.random(14); n > 0; --n) {
    propose(cluster_.random_node());
    Node& node = cluster_.random_node();
    if (world_.chance(0.3)) node.read();
    // It assumes wrongly that the leader has ended.
    if (world_.chance(0.02) && node.raft() != nullptr && !scenario_.half_failures)
      node.replica()->process_ended(node.raft()->leader());
    cluster_.run(1 + world_.random(14));
  }
}

void Schedule::inject_fault() {
  Node& node = cluster_.random_node();
  switch (world_.random(scenario_.members_change ? 18 : 13)) {
    case 0:  // stop or start
      node.replica() != nullptr ? node.crash() : node.start();
      break;
    case 1:  // restart
      node.crash();
      node.start();
      break;
    case 2:
      cluster_.unblock_all();
      break;
    case 3:  // a node is cut off
      for (const auto& other : cluster_.nodes)
        cluster_.block(node, *other);
      [[fallthrough]];
    case 4:  // a node can send, but not receive
      for (const auto& other : cluster_.nodes)
        cluster_.block(*other, node);
      break;
    case 5:  // the network is slow or loses messages
      cluster_.faults.loss = world_.chance(0.5) ? 0 : 0.3;
      cluster_.faults.max_delay = world_.chance(0.5) ? 3 : 80;
      cluster_.faults.bytes_in_a_step = world_.chance(0.8) ? 0 : kThinLink;
      break;
    case 6:  // disks are slow, all or one; a write fails
      world_.max_write_steps = world_.chance(0.5) ? 5 : 150;
      node.disk.faults.slowdown = world_.chance(0.5) ? 1 : 20;
      node.disk.faults.fails_once = world_.chance(0.3);
      break;
    case 7:
      if (node.replica() != nullptr) node.replica()->snapshot_now();
      if (world_.chance(0.3)) fail_half(node);
      break;
    case 8:
      scenario_.late_transfers ? transfer_leadership_late(node) : transfer_leadership(node);
      break;
    case 9:  // power failure
      if (!world_.chance(0.3)) break;
      for (const auto& other : cluster_.nodes)
        other->crash();
      break;
    case 10:  // one direction between two nodes
      cluster_.block(cluster_.random_node(), node);
      break;
    case 11:
      crash_repeatedly(node);
      break;
    case 12:
      if (scenario_.states_are_lost) return lose_states_except(node);
      if (world_.chance(0.5)) lose_state(node);
      break;
    case 13:  // the faults end for a moment, so that the next ones meet a working group
      cluster_.remove_faults();
      start_all();
      break;
    case 14:
    case 15:
      if (scenario_.folders_are_lost) lose_folder();
      [[fallthrough]];
    default:
      change_members();
  }
}

// The faults of half_failures.h, together with all others. Then nothing is expected of them but safety.
void Schedule::fail_half(Node& node) {
  switch (world_.random(5)) {
    case 0:
      node.disk.hangs_until = world_.step + world_.random(10 * kStepsOfATimeout);
      break;
    case 1:
      node.disk.faults.sync_steps = world_.random(kStepsOfATimeout);
      break;
    case 2:
      node.disk.faults.commit_steps = world_.random(2 * kStepsOfATimeout);
      break;
    case 3:
      node.disk.faults.fails = true;
      break;
    case 4:
      node.propose(fmt::format("{} command {}", kLongCommand, ++commands_));
      break;
    default:
      node.propose(large_command(++commands_));
  }
}

// Each process ends while its requests are in progress.
void Schedule::crash_repeatedly(Node& node) {
  for (std::uint64_t n = 2 + world_.random(2); n > 0; --n) {
    node.crash();
    node.start();
    propose(node);
    node.read();
    cluster_.run(1 + world_.random(30));
  }
}

// Sometimes the message that asks the node to campaign is late.
void Schedule::transfer_leadership(const Node& to) {
  Node* const leader = cluster_.leader();
  if (leader == nullptr) return;
  Node& asked = world_.chance(0.5) ? *leader : cluster_.random_node();
  if (asked.replica() == nullptr) return;
  asked.replica()->change({.kind = Change::Kind::transfer, .node = to.id()}, kRequestTimeout, [](auto) {});
  const double held = std::exchange(cluster_.held, world_.chance(0.5) ? 1 : cluster_.held);
  cluster_.run(1);
  cluster_.held = held;
  ++cluster_.history.counters.transfers;
}

// The node is down until the leader has given up the transfer and truncated its log. Then its disk is so slow that
// the installation of the snapshot may take longer than an election timeout.
void Schedule::transfer_leadership_late(Node& to) {
  recover();
  Node& leader = *cluster_.leader();
  if (&leader == &to) return;
  leader.replica()->change({.kind = Change::Kind::transfer, .node = to.id()}, kRequestTimeout, [](auto) {});
  const double held = std::exchange(cluster_.held, 1);
  cluster_.run(1);
  cluster_.held = held;
  to.crash();
  cluster_.run(4 * kStepsOfATimeout);
  work();
  work();
  leader.replica()->snapshot_now();
  work();
  to.disk.faults.slowdown = 60;
  to.start();
  cluster_.run(6 * kStepsOfATimeout);
  ++cluster_.history.counters.transfers;
}

// --- lost states ---

void Schedule::lose_state(Node& node) {
  node.lose_state();
  node.start();
  ++cluster_.history.counters.lost_states;
}

// The node with the only state is behind: sometimes a little, sometimes more than the logs of the others have.
void Schedule::lose_states_except(Node& kept) {
  recover();
  kept.crash();
  for (std::uint64_t n = world_.random(8); n > 0; --n)
    work();
  for (const auto& node : cluster_.nodes) {
    if (node->replica() != nullptr && world_.chance(0.6))
      node->replica()->snapshot_now();  // keeps no entries for members
  }
  work();
  for (const auto& node : cluster_.nodes) {
    if (node.get() != &kept) lose_state(*node);
  }
  recover();
}

// The leader reports that it cannot get a state, and that is true: no voter with a state can catch up from the log of
// any voter.
bool Schedule::needs_operator(const RaftNode& leader) const {
  if (leader.error().empty()) return false;
  Index first = leader.first();
  std::optional<Index> newest_state;
  for (const Member& member : leader.members().all) {
    const RaftNode* const raft = cluster_.node(member.node).raft();
    if (raft == nullptr || member.membership != Membership::voter) continue;
    if (raft->last() == leader.last()) first = std::min(first, raft->first());
    if (!raft->lacks_state()) newest_state = std::max(newest_state.value_or(0), raft->commit());
  }
  return !newest_state || *newest_state + 1 < first;
}

void Schedule::put_states_back() {
  for (const auto& node : cluster_.nodes) {
    if (node->retired || (node->raft() != nullptr && !node->raft()->lacks_state())) continue;
    node->put_state_back();
    node->start();
  }
}

// --- members ---

// No change is in progress, and the disk of each member shows that the last one is committed.
bool Schedule::members_are_settled(const RaftNode& leader) const {
  if (leader.change_pending() || world_.step < change_ends_) return false;
  if (leader.members().find_node(leader.leader()) == nullptr) return false;  // only with a broken rule
  const Index index = leader.members_index();
  return std::ranges::all_of(leader.members().all, [&](const Member& member) {
    const Disk& disk = cluster_.node(member.node).disk;
    if (disk.member != member.id || member.membership == Membership::joining) return false;
    if (index > 1 && std::max(disk.committed, disk.log.snapshot.index) < index) return false;
    Index at = disk.log.first;
    return std::ranges::none_of(disk.log.entries,
                                [&](const Entry& entry) { return at++ > index && members_after(entry).value(); });
  });
}

void Schedule::retire_former_members(const RaftNode& leader) {
  for (const auto& node : cluster_.nodes) {
    if (leader.members().find_node(node->id()) != nullptr) continue;
    node->crash();
    node->retired = true;
  }
}

bool Schedule::replaces_folder(const RaftNode& leader) const {
  return std::ranges::any_of(leader.members().all, [&](const Member& member) {
    return !is_placeholder(member.id) && cluster_.node(member.node).disk.member != member.id;
  });
}

// A group survives the loss of a folder if the other voters still have everything. So one folder is lost at a time.
void Schedule::lose_folder() {
  const Node* const leader = cluster_.leader();
  if (leader == nullptr || leader->raft()->only_voter() || !members_are_settled(*leader->raft())) return;
  retire_former_members(*leader->raft());
  Node& node = cluster_.random_node();
  node.lose_folder();
  node.start();
  ++cluster_.history.counters.lost_folders;
}

void Schedule::change_members() {
  Node* const leader = cluster_.leader();
  if (leader == nullptr || world_.step < change_ends_ || replaces_folder(*leader->raft())) return;
  if (members_are_settled(*leader->raft()) && world_.chance(0.5)) retire_former_members(*leader->raft());
  const Members& members = leader->raft()->members();
  const Member& member = members.all[world_.random(members.all.size() - 1)];
  Change change{.kind = Change::Kind::remove, .node = member.node};
  if (members.all.size() <= 1 + world_.random(5)) {
    const Node& added = cluster_.add_node();
    const bool votes = !scenario_.only_observers && world_.chance(0.8);
    change = {.kind = votes ? Change::Kind::add : Change::Kind::add_observer,
              .node = added.id(),
              .address = added.options.address};
  } else if (member.membership != Membership::observer) {
    if (world_.chance(0.5)) change.kind = Change::Kind::demote;
  } else if (!scenario_.only_observers && world_.chance(0.7)) {
    change.kind = Change::Kind::promote;
  }
  Node& asked = world_.chance(0.7) ? *leader : cluster_.random_node();
  if (asked.replica() == nullptr) return;
  change_ends_ = std::max(asked.clock.step(), leader->clock.step()) + 2 * (kRequestTimeout / kStep);
  asked.replica()->change(std::move(change), kRequestTimeout,
                          [this, forwarded = &asked != leader](const Result<>& done) {
                            if (done || !forwarded) change_ends_ = {};
                          });
}

// --- recovery ---

void Schedule::start_all() {
  for (const auto& node : cluster_.nodes)
    node->start();
}

void Schedule::stop_minority() {
  for (std::uint64_t down = 0; down < (scenario_.nodes - 1) / 2; ++down) {
    Node& node = cluster_.random_node();
    node.crash();
    node.retired = true;
  }
}

// There is a leader that commits new entries and can change members, and all members have almost everything, and
// know it.
bool Schedule::has_recovered(Index committed_before) const {
  const Node* const leader = cluster_.leader();
  if (leader == nullptr || leader->visible() < committed_before + 5) return false;
  if (leader->raft()->change_pending()) return false;
  return std::ranges::all_of(leader->raft()->members().all, [&](const Member& member) {
    const Node& node = cluster_.node(member.node);
    if (node.retired) return true;
    return node.raft() != nullptr && !node.raft()->lacks_state() && member.id == node.disk.member &&
           member.membership != Membership::joining && node.visible() + 5 >= leader->visible() &&
           !node.clock.is_blocked() && node.disk.hangs_until < world_.step && !node.replica()->stale();
  });
}

// Ends all faults, and waits until the group works. An operator puts lost states back, but only if a node asks for it.
void Schedule::recover() {
  cluster_.remove_faults();
  const double held = std::exchange(cluster_.held, 0);
  start_all();
  const Index committed = cluster_.history.newest();
  const std::uint64_t began = world_.step, elections = cluster_.history.counters.elections;
  for (std::uint64_t last_without_error = began; !has_recovered(committed); cluster_.run(20)) {
    if (world_.step - began > kRecoverySteps) throw Violation{"no recovery after the faults ended"};
    if (cluster_.history.counters.elections - elections > kRecoveryElections)
      throw Violation{"leadership moves from node to node after the faults ended"};
    Node* const leader = cluster_.leader();
    if (leader != nullptr && leader->raft()->takes_proposals()) propose(*leader);
    const bool does_not_start =
        std::ranges::any_of(cluster_.nodes, [](const auto& node) { return node->needs_its_state(); });
    if (leader == nullptr || !needs_operator(*leader->raft())) last_without_error = world_.step;
    if (does_not_start || world_.step - last_without_error > kStepsUntilOperatorActs) put_states_back();
  }
  cluster_.held = held;
}

std::string Schedule::describe() const {
  std::string out;
  for (const auto& node : cluster_.nodes) {
    const RaftNode* const raft = node->raft();
    if (raft == nullptr) continue;
    out += fmt::format(
        "\n  node {}: {} in term {}, log {} to {}, commit {}, applied {}, snapshot {}{}{}; members at {}:", node->id(),
        to_string(raft->role()), raft->term(), raft->first(), raft->last(), raft->commit(), raft->applied(),
        raft->snapshot(),
        raft->lacks_state()        ? ", no state "
        : node->replica()->stale() ? ", stale "
                                   : "",
        raft->error(), raft->members_index());
    for (const Member& member : raft->members().all) {
      const bool same_folder = cluster_.node(member.node).disk.member == member.id;
      out += fmt::format(" {} ({}{})", member.node, to_string(member.membership), same_folder ? "" : ", other folder");
    }
  }
  return out;
}

void Schedule::run() {
  cluster_.form(scenario_.nodes);
  cluster_.run(3 * kStepsOfATimeout);
  if (scenario_.half_failures) {
    cluster_.held = 0;
    return try_half_failures(cluster_, [this] { work(); }, [this] { recover(); });
  }
  for (std::uint64_t i = 0; i < kFaults; ++i) {
    work();
    if (world_.chance(0.15)) {
      cluster_.remove_faults();
      start_all();
      cluster_.run(world_.random(6 * kStepsOfATimeout));
      // Otherwise the rest of the schedule would commit nothing.
      const Node* const leader = cluster_.leader();
      if (leader == nullptr || !leader->raft()->error().empty()) recover();
    }
    inject_fault();
  }
  if (scenario_.minority_down) stop_minority();
  recover();
}

}  // namespace

std::optional<std::string> simulate(const Scenario& scenario, std::uint64_t seed, const StorageRules& rules,
                                    Counters& counters) {
  // Different scenarios do not repeat each other's faults.
  World world(
      hash64(fmt::format("{} {} {} {} {} {} {}", seed, scenario.nodes, scenario.minority_down, scenario.members_change,
                         scenario.folders_are_lost, scenario.only_observers, scenario.states_are_lost)),
      rules);
  History history(counters);
  Cluster cluster(world, history, random_settings(scenario, world));
  Schedule schedule(scenario, cluster);
  try {
    schedule.run();
  } catch (const Violation& found) {
    return found.text + schedule.describe();
  }
  return std::nullopt;
}

}  // namespace cc::consensus::simulation
