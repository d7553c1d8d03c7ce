#include "store/consensus/simulation/cluster.h"

#include <algorithm>
#include <variant>

#include <fmt/format.h>

#include "store/consensus/messages.h"

namespace cc::consensus::simulation {

Node::Node(Cluster& cluster, int own_number) : number(own_number), options(cluster.settings_), cluster_(cluster) {
  options.node_id = NodeId::of(fmt::format("n{}", number));  // names compare faster than numbers
  options.address = fmt::format("host{}:7848", number);
  lose_folder();
}

void Node::start(const Members* founders) {
  if (process || retired) return;
  ++starts_;
  Network& network = *this;
  process = std::make_unique<Process>(cluster_.world, cluster_.history, options, disk, network);
  process->open(founders);
  set_info(process->info());
  // A member that catches up may need these entries. A single node needs none, and RaftNode::continue_as_only_voter()
  // drops them.
  const auto before = std::exchange(first_entry_, std::nullopt);
  if (!before || !disk.trimmed || raft() == nullptr || raft()->members().all.size() == 1) return;
  if (raft()->first() > *before && std::ranges::count(disk.log.entries, EntryKind::members, &Entry::kind) == 0)
    violation(id(), fmt::format("had entry {} for other members, and lost it by a restart", *before));
}

void Node::crash() {
  if (!process) return;
  const Index snapshot = raft() != nullptr ? raft()->snapshot() : 0;
  const Index first = raft() != nullptr ? raft()->first() : 0;
  process->crash();
  process.reset();
  if (snapshot != 0 && snapshot == disk.log.snapshot.index) first_entry_ = first;
  peers_.clear();
  hellos_.clear();
  cluster_.connections_changed_ = true;
  const bool noticed = cluster_.world.chance(0.5);  // otherwise its machine has failed, and closes no connections
  for (const auto& other : cluster_.nodes) {
    if (other->hellos_.erase(number) == 0 || !noticed) continue;
    other->process->connection_lost(id());
    other->process->process_ended(id());
  }
}

void Node::lose_folder() {
  crash();
  disk = {.node = id(), .member = ++cluster_.last_member_};
  lost_state_ = {};
  first_entry_.reset();
}

void Node::lose_state() {
  crash();
  if (disk.state.applied.index > lost_state_.applied.index) lost_state_ = disk.state;
  disk.synced_state = disk.state = {};
}

void Node::put_state_back() {
  crash();
  if (lost_state_.applied.index > disk.state.applied.index) disk.synced_state = disk.state = lost_state_;
}

// --- the network, as a node sees it ---

void Node::connect_to(std::vector<Peer> peers) {
  peers_ = std::move(peers);
  cluster_.connections_changed_ = true;
}

void Node::set_info(NodeInfo self) {
  info_ = std::move(self);
  ++info_number_;
  cluster_.connections_changed_ = true;
}

bool Node::wants(const Node& other) const {
  return std::ranges::find(peers_, other.id(), &Peer::id) != peers_.end();
}

void Node::send(NodeId to, std::string message) {
  cluster_.send(*this, cluster_.node(to), std::move(message));
}

void Node::fetch(const Peer& from, std::string name, Path into, std::move_only_function<void(Result<>)> then) {
  World& world = cluster_.world;
  auto finish = [this, &world, &source = cluster_.node(from.id), name, into, then = std::move(then)]() mutable {
    const auto file = source.disk.snapshots.find(name);
    if (!hellos_.contains(source.number) || file == source.disk.snapshots.end() || world.chance(cluster_.loss))
      return then(fail(Code::unavailable, "the transfer failed"));
    State& copy = disk.snapshots[into] = file->second;
    if (world.chance(0.02)) ++copy.hash;  // damaged
    then({});
  };
  process->jobs.add(world.step + 1 + world.random(10 * cluster_.max_delay), std::move(finish));
}

// --- the cluster ---

Cluster::Cluster(World& shared, History& checks, Options settings, std::uint64_t size)
    : world(shared), history(checks), settings_(std::move(settings)) {
  Members founders;
  for (int number = 1; nodes.size() < size; ++number) {
    const Node& added = *nodes.emplace_back(std::make_unique<Node>(*this, number));
    founders.all.push_back({.id = added.disk.member, .address = added.options.address, .node = added.id()});
  }
  for (const auto& each : nodes)
    each->start(&founders);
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
  loss = 0;
  max_delay = 3;
  world.max_write_steps = 5;
  for (const auto& each : nodes) {
    each->disk.slowdown = 1;
    each->disk.fails_once = false;
  }
}

// Two nodes are connected if one of them wants that. Each direction begins with a hello.
void Cluster::update_connections() {
  for (const auto& to : nodes) {
    if (!to->process) continue;
    for (const auto& from : nodes) {
      if (!from->process || from == to) continue;
      if (blocked_.contains({from->number, to->number}) || !(from->wants(*to) || to->wants(*from))) {
        if (to->hellos_.erase(from->number) != 0) to->process->connection_lost(from->id());
      } else if (std::exchange(to->hellos_[from->number], from->info_number_) != from->info_number_) {
        to->process->hello_received(from->info_);
      }
    }
  }
}

// Messages of raft-rs are lost, repeated and reordered, and may reach a later process or data folder of the receiver.
// Requests and replies arrive at most once, and only in the process that was connected when they were sent.
void Cluster::send(Node& from, Node& to, std::string bytes) {
  if (!to.hellos_.contains(from.number)) return;
  const bool of_raft = std::holds_alternative<RaftMessage>(decode(bytes).value().what);
  for (int copies = of_raft && loss > 0 && world.chance(loss / 3) ? 2 : 1; copies > 0; --copies) {
    if (loss > 0 && world.chance(loss)) continue;
    const bool is_held = of_raft && world.chance(held);
    packets_.emplace(world.step + 1 + world.random(is_held ? 30 * kStepsOfATimeout : max_delay),
                     Packet{.from = &from,
                            .to = &to,
                            .bytes = bytes,
                            .only_for_start = of_raft ? std::nullopt : std::optional(to.starts_),
                            .held = is_held});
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
    while (!packets_.empty() && packets_.begin()->first <= world.step) {
      Packet packet = std::move(packets_.extract(packets_.begin()).mapped());
      Node& to = *packet.to;
      if (to.process && packet.only_for_start.value_or(to.starts_) == to.starts_)
        to.process->received(packet.from->id(), std::move(packet.bytes));
    }
    for (const auto& each : nodes) {
      Process* const process = each->process.get();
      if (process != nullptr && process->step() && process->installs_snapshot()) release_held(*each);
    }
  }
}

}  // namespace cc::consensus::simulation
