#include "store/consensus/simulation/node.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "store/consensus/errors.h"
#include "store/consensus/simulation/cluster.h"

namespace cc::consensus::simulation {

Node::Node(Cluster& cluster, int node_number)
    : number(node_number), options(cluster.base_options_), clock(cluster.world), cluster_(cluster) {
  options.node_id = NodeId::from_unchecked(fmt::format("n{}", number));  // names compare faster than numbers
  options.advertise_address = fmt::format("host{}:7848", number);
  lose_data_directory();
}

// --- the process ---

void Node::start() {
  if (replica_ || retired) return;
  World& world = cluster_.world;
  ++incarnation_;
  needs_state_restore_ = false;
  has_watcher_ = world.random_bool(0.5);
  watched_index_ = checked_members_index_ = 0;
  state_machine_.emplace(world, clock, cluster_.history, disk);
  snapshots_.emplace(disk);
  Replica::Disk& replica_disk = *this;
  // Small limits, so that entries are split across messages and the leader has to wait for responses.
  const RaftEngineOptions engine{
      .max_message_bytes = 200, .max_inflight_messages = 16, .seed = 1 + world.random_up_to(UINT32_MAX)};
  replica_ = std::make_unique<Replica>(
      Replica::Dependencies{.clock = clock,
                            .disk = replica_disk,
                            .wake_event_loop = [this] { wakeup_pending_ = true; },
                            .first_request_id = world.random_up_to(UINT64_MAX - 1),
                            .engine_options = engine},
      options, *state_machine_,
      LogCallbacks{.on_leadership_changed =
                       [this](bool became_leader, Term term) {
                         if (became_leader) cluster_.history.record_leader(id(), term);
                       },
                   .on_rejected_by_peers =
                       [this](const Error& error) { throw_violation(id(), "is told to stop: " + error.message); },
                   .on_state_diverged = [this](Index) { throw_violation(id(), "is told that its state is wrong"); }});
  const auto before = std::exchange(first_index_before_crash_, std::nullopt);
  if (const Result<> opened = replica_->open(); !opened) {
    needs_state_restore_ = opened.error().is<errors::StateBehindLogStart>();
    if (!needs_state_restore_ && !disk.faults.fail_all_writes)
      throw_violation(id(), "does not start: " + opened.error().message);
    return terminate_process();
  }
  set_local_info(replica_->node_info());
  Network& network = *this;
  replica_->attach_network(network);
  wakeup_pending_ = true;
  // A member that catches up may need these entries. A single node needs none, and RaftNode::continue_as_sole_voter()
  // drops them.
  if (!before || !disk.log_compacted || raft() == nullptr || raft()->members().items.size() == 1) return;
  if (raft()->first_index() > *before && std::ranges::count(disk.log.entries, EntryKind::membership, &Entry::kind) == 0)
    throw_violation(id(), fmt::format("had entry {} for other members, and lost it by a restart", *before));
}

std::unique_ptr<LogStorage> Node::open_log() {
  return std::make_unique<SimulatedLogStorage>(cluster_.world, clock, disk, log_);
}

void Node::terminate_process() {
  if (log_ != nullptr) log_->crash();
  fetch_jobs_ = {};
  replica_.reset();
  peers_.clear();
  info_version_by_peer_.clear();
  cluster_.connections_changed_ = true;
}

void Node::crash() {
  if (!replica_) return;
  if (raft() != nullptr && raft()->snapshot_index() != 0 && raft()->snapshot_index() == disk.log.snapshot.index)
    first_index_before_crash_ = raft()->first_index();
  // A snapshot in progress may reach the disk. A copy for a member can have the index of the snapshot before it.
  const auto snapshot = [this] { return std::pair(disk.log.snapshot.index, disk.encoded_snapshot_reference); };
  const auto before = snapshot();
  terminate_process();
  if (snapshot() != before) first_index_before_crash_.reset();
  // The last applied command would also tell the next process what is committed.
  World& world = cluster_.world;
  if (world.random_bool(0.3) || !world.durability.persists_commit_index) disk.state = disk.synced_state;
  const bool noticed = world.random_bool(0.5);  // otherwise its machine has failed, and closes no connections
  for (const auto& other : cluster_.nodes) {
    if (other->info_version_by_peer_.erase(number) == 0 || !noticed) continue;
    other->replica_->on_disconnected(id());
    other->replica_->on_peer_exited(id());
  }
}

void Node::lose_data_directory() {
  crash();
  disk = {.node = id(), .member_id = ++cluster_.last_member_id_};
  lost_state_ = {};
  first_index_before_crash_.reset();
}

void Node::lose_state_file() {
  crash();
  if (disk.state.position.index > lost_state_.position.index) lost_state_ = disk.state;
  disk.synced_state = disk.state = {};
}

void Node::restore_lost_state_file() {
  crash();
  if (lost_state_.position.index > disk.state.position.index) disk.synced_state = disk.state = lost_state_;
}

bool Node::step() {
  if (!replica_ || clock.is_stalled()) return false;
  const std::uint64_t now = cluster_.world.current_step;
  if (fetch_jobs_.has_due_job(now) || (log_ != nullptr && log_->jobs.has_due_job(now))) {
    wakeup_pending_ = true;
    fetch_jobs_.run_due(now);
    if (log_ != nullptr) log_->jobs.run_due(now);
  }
  if (!std::exchange(wakeup_pending_, false) && clock.now() < next_poll_at_) return false;
  const bool was_open = log_ != nullptr;
  next_poll_at_ = replica_->poll();
  cluster_.history.event_counts.log_reopens += !was_open && log_ != nullptr;
  check_invariants();
  if (has_watcher_ && std::exchange(watched_index_, visible_index()) < visible_index())
    replica_->propagation_tracker().notify_when_reached(
        watched_index_, [this, index = watched_index_] { cluster_.record_client_observation(*this, index); });
  return true;
}

void Node::check_invariants() {
  // Only a failed disk and a change of the members close the log.
  const std::optional<Error>& error = replica_->failure();
  needs_state_restore_ = error && error->is<errors::StateBehindLogStart>();
  if (error && error->code != Code::unavailable && !needs_state_restore_)
    throw_violation(id(), "stopped with an error: " + error->message);
  if (raft() == nullptr) return;
  if (const Index index = raft()->membership_log_index(); std::exchange(checked_members_index_, index) != index) {
    cluster_.history.record_members(id(), index, raft()->members());
    cluster_.record_network_fault();
  }
  if (!raft()->needs_snapshot() && std::max(disk.last_index(), disk.log.snapshot.index) < raft()->applied_index())
    throw_violation(id(), fmt::format("has applied entry {}, which is not on its disk", raft()->applied_index()));
}

// --- clients ---

Node::AckFlag Node::propose(const std::string& command, Log::Timeout timeout) {
  const auto acknowledged = std::make_shared<bool>(false);
  if (!replica_) return acknowledged;
  replica_->propose(command, timeout, [this, command, acknowledged](const Result<std::string>& response) {
    const Index index = cluster_.history.record_response(id(), command, response, visible_index());
    *acknowledged = index != 0;
    if (index != 0) cluster_.record_client_observation(*this, index);
  });
  return acknowledged;
}

void Node::start_read() {
  if (!replica_) return;
  replica_->read_barrier(kRequestTimeout,
                         [this, start_index = cluster_.history.max_applied_index()](const Result<>& done) {
                           if (done) cluster_.history.record_read(id(), start_index, visible_index());
                         });
}

// --- the network, as a node sees it ---

void Node::set_peers(std::vector<Peer> peers) {
  peers_ = std::move(peers);
  cluster_.connections_changed_ = true;
}

void Node::set_local_info(NodeInfo info) {
  info_ = std::move(info);
  ++info_version_;
  cluster_.connections_changed_ = true;
}

// The other node connects again at once.
void Node::reject_peer(NodeId node, Error error) {
  Node& other = cluster_.node(node);
  if (other.info_version_by_peer_.erase(number) == 0) return;
  other.replica_->on_rejected_by_peer({id(), options.advertise_address}, error);
  other.replica_->on_disconnected(id());
  cluster_.connections_changed_ = true;
}

bool Node::has_peer(const Node& other) const {
  return std::ranges::find(peers_, other.id(), &Peer::id) != peers_.end();
}

void Node::send(NodeId to, std::string message) {
  cluster_.send(*this, cluster_.node(to), std::move(message));
}

void Node::fetch_file(const Peer& from, std::string name, Path destination,
                      std::move_only_function<void(Result<>)> callback) {
  World& world = cluster_.world;
  auto finish = [this, &world, &source = cluster_.node(from.id), name, destination,
                 callback = std::move(callback)]() mutable {
    const auto file = source.disk.snapshots.find(name);
    if (!info_version_by_peer_.contains(source.number) || file == source.disk.snapshots.end() ||
        world.random_bool(cluster_.faults.loss_probability))
      return callback(fail(Code::unavailable, "the transfer failed"));
    AppliedState& copy = disk.snapshots[destination] = file->second;
    if (world.random_bool(0.02)) ++copy.hash;  // corrupt
    callback({});
  };
  fetch_jobs_.schedule(clock.current_step() + 1 + world.random_up_to(10 * cluster_.faults.max_delay_steps),
                       std::move(finish));
}

}  // namespace cc::consensus::simulation
