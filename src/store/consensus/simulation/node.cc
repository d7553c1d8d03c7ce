#include "store/consensus/simulation/node.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "store/consensus/errors.h"
#include "store/consensus/simulation/cluster.h"

namespace cc::consensus::simulation {

Node::Node(Cluster& cluster, int own_number)
    : number(own_number), options(cluster.settings_), clock(cluster.world), cluster_(cluster) {
  options.node_id = NodeId::of(fmt::format("n{}", number));  // names compare faster than numbers
  options.address = fmt::format("host{}:7848", number);
  lose_folder();
}

// --- the process ---

void Node::start() {
  if (replica_ || retired) return;
  World& world = cluster_.world;
  ++starts_;
  needs_its_state_ = false;
  has_watcher_ = world.chance(0.5);
  watched_ = checked_members_ = 0;
  machine_.emplace(world, clock, cluster_.history, disk);
  snapshots_.emplace(disk);
  Replica::Disk& folder = *this;
  // Small limits, so that entries are split into several messages, and the leader has to wait for answers.
  const EngineOptions engine{.message_bytes = 200, .messages_on_the_way = 16, .seed = 1 + world.random(UINT32_MAX)};
  replica_ = std::make_unique<Replica>(
      Replica::Host{.clock = clock,
                    .disk = folder,
                    .wake = [this] { woken_ = true; },
                    .first_id = world.random(UINT64_MAX - 1),
                    .engine = engine},
      options, *machine_,
      LogCallbacks{.leads =
                       [this](bool leads, Term term) {
                         if (leads) cluster_.history.leads(id(), term);
                       },
                   .refused = [this](const Error& why) { violation(id(), "is told to stop: " + why.message); },
                   .outvoted = [this](Index) { violation(id(), "is told that its state is wrong"); }});
  const auto before = std::exchange(first_entry_, std::nullopt);
  if (const Result<> opened = replica_->open(); !opened) {
    needs_its_state_ = opened.error().is<errors::StateBehindLogStart>();
    if (!needs_its_state_ && !disk.faults.fails) violation(id(), "does not start: " + opened.error().message);
    return end_process();
  }
  set_info(replica_->info());
  Network& network = *this;
  replica_->connect(network);
  woken_ = true;
  // A member that catches up may need these entries. A single node needs none, and RaftNode::continue_as_only_voter()
  // drops them.
  if (!before || !disk.trimmed || raft() == nullptr || raft()->members().all.size() == 1) return;
  if (raft()->first() > *before && std::ranges::count(disk.log.entries, EntryKind::members, &Entry::kind) == 0)
    violation(id(), fmt::format("had entry {} for other members, and lost it by a restart", *before));
}

std::unique_ptr<LogStorage> Node::open_log() {
  return std::make_unique<SimulatedLog>(cluster_.world, clock, disk, log_);
}

void Node::end_process() {
  if (log_ != nullptr) log_->crash();
  fetches_ = {};
  replica_.reset();
  peers_.clear();
  hellos_.clear();
  cluster_.connections_changed_ = true;
}

void Node::crash() {
  if (!replica_) return;
  if (raft() != nullptr && raft()->snapshot() != 0 && raft()->snapshot() == disk.log.snapshot.index)
    first_entry_ = raft()->first();
  // A snapshot in progress may reach the disk. A copy for a member can have the index of the snapshot before it.
  const auto snapshot = [this] { return std::pair(disk.log.snapshot.index, disk.reference); };
  const auto before = snapshot();
  end_process();
  if (snapshot() != before) first_entry_.reset();
  // The last applied command would also tell the next process what is committed.
  World& world = cluster_.world;
  if (world.chance(0.3) || !world.rules.keeps_commit_index) disk.state = disk.synced_state;
  const bool noticed = world.chance(0.5);  // otherwise its machine has failed, and closes no connections
  for (const auto& other : cluster_.nodes) {
    if (other->hellos_.erase(number) == 0 || !noticed) continue;
    other->replica_->connection_lost(id());
    other->replica_->process_ended(id());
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

bool Node::step() {
  if (!replica_ || clock.is_blocked()) return false;
  const std::uint64_t now = cluster_.world.step;
  if (fetches_.due(now) || (log_ != nullptr && log_->jobs.due(now))) {
    woken_ = true;
    fetches_.run_due(now);
    if (log_ != nullptr) log_->jobs.run_due(now);
  }
  if (!std::exchange(woken_, false) && clock.now() < next_turn_) return false;
  const bool was_open = log_ != nullptr;
  next_turn_ = replica_->turn();
  cluster_.history.counters.reopened += !was_open && log_ != nullptr;
  check_invariants();
  if (has_watcher_ && std::exchange(watched_, visible()) < visible())
    replica_->settled().when_reached(watched_, [this, index = watched_] { cluster_.told(*this, index); });
  return true;
}

void Node::check_invariants() {
  // Only a failed disk and a change of the members close the log.
  const std::optional<Error>& why = replica_->failure();
  needs_its_state_ = why && why->is<errors::StateBehindLogStart>();
  if (why && why->code != Code::unavailable && !needs_its_state_)
    violation(id(), "stopped with an error: " + why->message);
  if (raft() == nullptr) return;
  if (const Index index = raft()->members_index(); std::exchange(checked_members_, index) != index) {
    cluster_.history.has_members(id(), index, raft()->members());
    cluster_.disturbed();
  }
  if (!raft()->lacks_state() && std::max(disk.last(), disk.log.snapshot.index) < raft()->applied())
    violation(id(), fmt::format("has applied entry {}, which is not on its disk", raft()->applied()));
}

// --- clients ---

Node::Acknowledged Node::propose(const std::string& command, Log::Timeout timeout) {
  const auto acknowledged = std::make_shared<bool>(false);
  if (!replica_) return acknowledged;
  replica_->propose(command, timeout, [this, command, acknowledged](const Result<std::string>& answer) {
    const Index index = cluster_.history.answered(id(), command, answer, visible());
    *acknowledged = index != 0;
    if (index != 0) cluster_.told(*this, index);
  });
  return acknowledged;
}

void Node::read() {
  if (!replica_) return;
  replica_->read_barrier(kRequestTimeout, [this, began = cluster_.history.newest()](const Result<>& done) {
    if (done) cluster_.history.read(id(), began, visible());
  });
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

// The other node connects again at once.
void Node::refuse(NodeId node, Error why) {
  Node& other = cluster_.node(node);
  if (other.hellos_.erase(number) == 0) return;
  other.replica_->refused({id(), options.address}, why);
  other.replica_->connection_lost(id());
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
    if (!hellos_.contains(source.number) || file == source.disk.snapshots.end() || world.chance(cluster_.faults.loss))
      return then(fail(Code::unavailable, "the transfer failed"));
    State& copy = disk.snapshots[into] = file->second;
    if (world.chance(0.02)) ++copy.hash;  // damaged
    then({});
  };
  fetches_.add(clock.step() + 1 + world.random(10 * cluster_.faults.max_delay), std::move(finish));
}

}  // namespace cc::consensus::simulation
