#include "store/consensus/simulation/cluster.h"

#include <algorithm>
#include <variant>

#include <fmt/format.h>

#include "store/consensus/messages.h"

namespace cc::consensus::simulation {

void Cluster::form(std::uint64_t size) {
  std::vector<Peer> founders;
  for (int number = 1; nodes.size() < size; ++number) {
    const Node& added = *nodes.emplace_back(std::make_unique<Node>(*this, number));
    founders.push_back({.id = added.id(), .address = added.options.address});
  }
  for (const auto& each : nodes) {
    each->options.peers = founders;
    each->options.join = false;
    each->start();
    each->options.peers.clear();
    each->options.join = true;  // after it has lost its folder
  }
  const std::uint64_t began = world.step;
  while (std::ranges::any_of(nodes, [](const auto& each) { return each->disk.last() == 0; })) {
    if (world.step - began > 50 * kStepsOfATimeout) throw Violation{"the cluster does not form"};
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
    if (Node& one = *nodes[world.random(nodes.size() - 1)]; !one.retired) return one;
  }
}

Node* Cluster::leader() {
  Node* found = nullptr;
  for (const auto& each : nodes) {
    if (each->leads() && (found == nullptr || each->raft()->term() > found->raft()->term())) found = each.get();
  }
  return found;
}

void Cluster::block(const Node& from, const Node& to) {
  blocked_.emplace(from.number, to.number);
  connections_changed_ = true;
}

void Cluster::unblock_all() {
  blocked_.clear();
  connections_changed_ = true;
}

void Cluster::remove_faults() {
  unblock_all();
  faults = {};
  world.max_write_steps = 5;
  for (const auto& each : nodes)
    each->disk.faults = {};
}

// --- the network ---

// Two nodes are connected if one of them wants that. Each direction begins with a hello.
void Cluster::update_connections() {
  disturbed();
  for (const auto& to : nodes) {
    if (!to->replica_) continue;
    for (const auto& from : nodes) {
      if (!from->replica_ || from == to) continue;
      if (blocked_.contains({from->number, to->number}) || !(from->wants(*to) || to->wants(*from))) {
        if (to->hellos_.erase(from->number) != 0) to->replica_->connection_lost(from->id());
      } else if (std::exchange(to->hellos_[from->number], from->info_number_) != from->info_number_) {
        to->replica_->hello_received(from->info_);
      }
    }
  }
}

// Messages of raft-rs are lost, repeated and reordered, and may reach a later process or data folder of the receiver.
// The others arrive at most once, in order, and only in the process that was connected when they were sent.
void Cluster::send(Node& from, Node& to, std::string bytes) {
  if (!to.hellos_.contains(from.number)) return;
  const auto decoded = decode(bytes);
  if (!decoded) violation(from.id(), "sends a message that cannot be read");
  const bool of_raft = std::holds_alternative<RaftMessage>(decoded->what);
  const std::uint64_t sent = transmit(from, to, bytes.size());
  for (int copies = of_raft && faults.loss > 0 && world.chance(faults.loss / 3) ? 2 : 1; copies > 0; --copies) {
    if (faults.loss > 0 && world.chance(faults.loss)) continue;
    const bool is_held = of_raft && world.chance(held);
    std::uint64_t arrives = sent + 1 + world.random(is_held ? 30 * kStepsOfATimeout : faults.max_delay);
    if (!is_held && (!of_raft || keeps_order || faults.bytes_in_a_step != 0)) {
      std::uint64_t& last = links_[{from.number, to.number}].last_arrival;
      last = arrives = std::max(arrives, last);
      if (arrives > from.clock.step() + 1 + NetworkFaults().max_delay) disturbed_at_ = std::max(disturbed_at_, arrives);
    }
    packets_.emplace(arrives, Packet{.from = &from,
                                     .to = &to,
                                     .bytes = bytes,
                                     .only_for_start = of_raft ? std::nullopt : std::optional(to.starts_),
                                     .held = is_held});
  }
}

// Returns the step at which the last byte leaves. On a thin link, the receiver sees the parts of a long message arrive.
std::uint64_t Cluster::transmit(Node& from, Node& to, std::size_t bytes) {
  if (faults.bytes_in_a_step == 0) return from.clock.step();
  double& busy_until = links_[{from.number, to.number}].busy_until;
  const double begins = std::max(busy_until, static_cast<double>(from.clock.step()));
  busy_until = begins + static_cast<double>(bytes) / static_cast<double>(faults.bytes_in_a_step);
  const auto ends = static_cast<std::uint64_t>(busy_until);
  constexpr std::uint64_t kStepsOfAPart = kStepsOfATimeout / 8;
  for (auto at = static_cast<std::uint64_t>(begins) + kStepsOfAPart; at < ends; at += kStepsOfAPart)
    packets_.emplace(at, Packet{.from = &from, .to = &to, .only_for_start = to.starts_});
  return ends;
}

void Cluster::deliver_packets() {
  while (!packets_.empty() && packets_.begin()->first <= world.step) {
    Packet packet = std::move(packets_.extract(packets_.begin()).mapped());
    Node& to = *packet.to;
    if (!to.replica_ || packet.only_for_start.value_or(to.starts_) != to.starts_) continue;
    if (packet.bytes.empty()) {
      to.replica_->receiving(packet.from->id());
    } else {
      to.replica_->received(packet.from->id(), std::move(packet.bytes));
    }
  }
}

void Cluster::release_held(const Node& to) {
  for (auto at = packets_.begin(); at != packets_.end();) {
    const auto each = at++;
    if (!each->second.held || each->second.to != &to) continue;
    auto packet = packets_.extract(each);
    packet.key() = world.step + 1;
    packet.mapped().held = false;
    packets_.insert(std::move(packet));
  }
}

void Cluster::run(std::uint64_t steps) {
  for (; steps > 0; --steps) {
    ++world.step;
    if (std::exchange(connections_changed_, false)) update_connections();
    deliver_packets();
    for (const auto& each : nodes) {
      if (each->step() && each->log_ != nullptr && each->log_->replaces_log()) release_held(*each);
    }
    check_staleness();
  }
}

// --- reads without the leader: decision 0046 ---

void Cluster::told(const Node& node, Index index) {
  if (node.raft() != nullptr)
    telling_.emplace(node.clock.step(), Told{.by_observer = node.raft()->observes(), .index = index});
}

// A node that does not call itself stale has what was applied anywhere a few leases ago, whatever has happened. It also
// has what clients were told in its site, except in the gaps of that promise, which all need a fault of the network.
void Cluster::check_staleness() {
  // The longest lease, after one of the leader itself, and what the clocks may differ.
  constexpr std::uint64_t kStepsOfLeases = 5 * kStepsOfATimeout / 2;
  if (faults != NetworkFaults() || !blocked_.empty()) disturbed();
  const bool is_calm = world.step > disturbed_at_ + kStepsOfLeases;
  if (!is_calm) told_ = {};
  for (; !telling_.empty() && telling_.begin()->first <= world.step; telling_.erase(telling_.begin())) {
    const auto [by_observer, index] = telling_.begin()->second;
    if (is_calm) told_[by_observer] = std::max(told_[by_observer], index);
  }
  const Index long_ago = history.newest_at(world.step - kStepsOfLeases);
  for (const auto& node : nodes) {
    if (node->raft() == nullptr || node->clock.is_blocked()) continue;
    const Index in_its_site = told_[node->raft()->observes()];
    history.counters.lagging += node->visible() < in_its_site;
    if (node->visible() >= std::max(in_its_site, long_ago) || node->replica_->stale()) continue;
    violation(node->id(), fmt::format("is not stale, but has only entry {} instead of {}, which {}", node->visible(),
                                      std::max(in_its_site, long_ago),
                                      in_its_site > long_ago ? "is settled in its site" : "was applied long ago"));
  }
}

}  // namespace cc::consensus::simulation
