#include "store/consensus/simulation/cluster.h"

#include <algorithm>
#include <variant>

#include <fmt/format.h>

#include "store/consensus/messages.h"

namespace cc::consensus::simulation {

void Cluster::bootstrap(std::uint64_t node_count) {
  std::vector<Peer> initial_members;
  for (int number = 1; nodes.size() < node_count; ++number) {
    const Node& added = *nodes.emplace_back(std::make_unique<Node>(*this, number));
    initial_members.push_back({.id = added.id(), .address = added.options.advertise_address});
  }
  for (const auto& member : nodes) {
    member->options.initial_peers = initial_members;
    member->options.join_existing = false;
    member->start();
    member->options.initial_peers.clear();
    member->options.join_existing = true;  // after it has lost its directory
  }
  const std::uint64_t start_step = world.current_step;
  while (std::ranges::any_of(nodes, [](const auto& member) { return member->disk.last_index() == 0; })) {
    if (world.current_step - start_step > 50 * kStepsPerElectionTimeout)
      throw InvariantViolation{"the cluster does not form"};
    run(1);
  }
}

Node& Cluster::add_node() {
  Node& added = *nodes.emplace_back(std::make_unique<Node>(*this, static_cast<int>(nodes.size()) + 1));
  added.start();
  return added;
}

Node& Cluster::random_node() {
  for (;;) {
    if (Node& candidate = *nodes[world.random_up_to(nodes.size() - 1)]; !candidate.retired) return candidate;
  }
}

Node* Cluster::leader() {
  Node* found = nullptr;
  for (const auto& member : nodes) {
    if (member->is_leader() && (found == nullptr || member->raft()->term() > found->raft()->term()))
      found = member.get();
  }
  return found;
}

void Cluster::block_link(const Node& from, const Node& to) {
  blocked_links_.emplace(from.number, to.number);
  connections_changed_ = true;
}

void Cluster::unblock_all_links() {
  blocked_links_.clear();
  connections_changed_ = true;
}

void Cluster::clear_faults() {
  unblock_all_links();
  faults = {};
  world.max_write_steps = 5;
  for (const auto& member : nodes)
    member->disk.faults = {};
}

// --- the network ---

// Two nodes are connected if one of them wants that. Each direction begins with a hello.
void Cluster::update_connections() {
  record_network_fault();
  for (const auto& to : nodes) {
    if (!to->replica_) continue;
    for (const auto& from : nodes) {
      if (!from->replica_ || from == to) continue;
      if (blocked_links_.contains({from->number, to->number}) || !(from->has_peer(*to) || to->has_peer(*from))) {
        if (to->info_version_by_peer_.erase(from->number) != 0) to->replica_->on_disconnected(from->id());
      } else if (std::exchange(to->info_version_by_peer_[from->number], from->info_version_) != from->info_version_) {
        to->replica_->on_hello(from->info_);
      }
    }
  }
}

// Messages of raft-rs are lost, repeated and reordered, and may reach a later process or data directory of the
// receiver. The others arrive at most once, in order, and only in the process that was connected when they were sent.
void Cluster::send(Node& from, Node& to, std::string bytes) {
  if (!to.info_version_by_peer_.contains(from.number)) return;
  const auto decoded = decode_message(bytes);
  if (!decoded) throw_violation(from.id(), "sends a message that cannot be read");
  const bool is_raft = std::holds_alternative<RaftMessage>(decoded->content);
  const std::uint64_t sent = transmit(from, to, bytes.size());
  for (int copies = is_raft && faults.loss_probability > 0 && world.random_bool(faults.loss_probability / 3) ? 2 : 1;
       copies > 0; --copies) {
    if (faults.loss_probability > 0 && world.random_bool(faults.loss_probability)) continue;
    const bool is_held = is_raft && world.random_bool(hold_probability);
    std::uint64_t arrival_step =
        sent + 1 + world.random_up_to(is_held ? 30 * kStepsPerElectionTimeout : faults.max_delay_steps);
    if (!is_held && (!is_raft || preserve_order || faults.bytes_per_step != 0)) {
      std::uint64_t& last = links_[{from.number, to.number}].last_arrival_step;
      last = arrival_step = std::max(arrival_step, last);
      if (arrival_step > from.clock.current_step() + 1 + NetworkFaults().max_delay_steps)
        last_network_fault_step_ = std::max(last_network_fault_step_, arrival_step);
    }
    packets_by_arrival_step_.emplace(
        arrival_step, Packet{.from = &from,
                             .to = &to,
                             .bytes = bytes,
                             .receiver_incarnation = is_raft ? std::nullopt : std::optional(to.incarnation_),
                             .is_held = is_held});
  }
}

// Returns the step at which the last byte leaves. On a slow link, the receiver sees the parts of a long message arrive.
std::uint64_t Cluster::transmit(Node& from, Node& to, std::size_t bytes) {
  if (faults.bytes_per_step == 0) return from.clock.current_step();
  double& busy_until_step = links_[{from.number, to.number}].busy_until_step;
  const double start_step = std::max(busy_until_step, static_cast<double>(from.clock.current_step()));
  busy_until_step = start_step + static_cast<double>(bytes) / static_cast<double>(faults.bytes_per_step);
  const auto end_step = static_cast<std::uint64_t>(busy_until_step);
  constexpr std::uint64_t kStepsPerFragment = kStepsPerElectionTimeout / 8;
  for (auto step = static_cast<std::uint64_t>(start_step) + kStepsPerFragment; step < end_step;
       step += kStepsPerFragment)
    packets_by_arrival_step_.emplace(step, Packet{.from = &from, .to = &to, .receiver_incarnation = to.incarnation_});
  return end_step;
}

void Cluster::deliver_packets() {
  while (!packets_by_arrival_step_.empty() && packets_by_arrival_step_.begin()->first <= world.current_step) {
    Packet packet = std::move(packets_by_arrival_step_.extract(packets_by_arrival_step_.begin()).mapped());
    Node& to = *packet.to;
    if (!to.replica_ || packet.receiver_incarnation.value_or(to.incarnation_) != to.incarnation_) continue;
    if (packet.bytes.empty()) {
      to.replica_->on_partial_message(packet.from->id());
    } else {
      to.replica_->on_message(packet.from->id(), std::move(packet.bytes));
    }
  }
}

void Cluster::release_held_packets(const Node& to) {
  for (auto it = packets_by_arrival_step_.begin(); it != packets_by_arrival_step_.end();) {
    const auto current = it++;
    if (!current->second.is_held || current->second.to != &to) continue;
    auto packet = packets_by_arrival_step_.extract(current);
    packet.key() = world.current_step + 1;
    packet.mapped().is_held = false;
    packets_by_arrival_step_.insert(std::move(packet));
  }
}

void Cluster::run(std::uint64_t steps) {
  for (; steps > 0; --steps) {
    ++world.current_step;
    if (std::exchange(connections_changed_, false)) update_connections();
    deliver_packets();
    for (const auto& member : nodes) {
      if (member->step() && member->log_ != nullptr && member->log_->is_installing_snapshot())
        release_held_packets(*member);
    }
    check_staleness();
  }
}

// --- reads without the leader: decision 0046 ---

void Cluster::record_client_observation(const Node& node, Index index) {
  if (node.raft() != nullptr)
    pending_observations_.emplace(node.clock.current_step(),
                                  ClientObservation{.by_observer = node.raft()->is_observer(), .index = index});
}

// Whatever the faults, a node that does not report itself stale must have everything applied anywhere a few leases ago.
// It must also have everything that clients of its site have seen, except around network faults, where that guarantee
// has known gaps.
void Cluster::check_staleness() {
  // The longest lease, plus the leader's own lease, plus clock drift.
  constexpr std::uint64_t kLeaseSteps = 5 * kStepsPerElectionTimeout / 2;
  if (faults != NetworkFaults() || !blocked_links_.empty()) record_network_fault();
  const bool is_stable = world.current_step > last_network_fault_step_ + kLeaseSteps;
  if (!is_stable) observed_index_ = {};
  for (; !pending_observations_.empty() && pending_observations_.begin()->first <= world.current_step;
       pending_observations_.erase(pending_observations_.begin())) {
    const auto [by_observer, index] = pending_observations_.begin()->second;
    if (is_stable) observed_index_[by_observer] = std::max(observed_index_[by_observer], index);
  }
  const Index old_index = history.max_applied_index_at(world.current_step - kLeaseSteps);
  for (const auto& node : nodes) {
    if (node->raft() == nullptr || node->clock.is_stalled()) continue;
    const Index site_index = observed_index_[node->raft()->is_observer()];
    history.event_counts.lagging_steps += node->visible_index() < site_index;
    if (node->visible_index() >= std::max(site_index, old_index) || node->replica_->is_local_read_stale()) continue;
    throw_violation(node->id(),
                    fmt::format("is not stale, but has only entry {} instead of {}, which {}", node->visible_index(),
                                std::max(site_index, old_index),
                                site_index > old_index ? "has propagated in its site" : "was applied long ago"));
  }
}

}  // namespace cc::consensus::simulation
