// Replica: slow nodes (decision 0063), full disks, and the status.
#include <algorithm>
#include <utility>

#include "base/mutex.h"
#include "base/text/text.h"
#include "store/consensus/errors.h"
#include "store/consensus/logger.h"
#include "store/consensus/replica.h"

namespace cc::consensus {
namespace {

std::vector<NodeId> node_ids(const MemberList& members) {
  std::vector<NodeId> nodes;
  nodes.reserve(members.items.size());
  for (const Member& member : members.items)
    nodes.push_back(member.node_id);
  return nodes;
}

}  // namespace

// --- slow nodes ---

bool Replica::is_peer_slow(const NodeId& node) const {
  const ProgressReport* const report = read_lease_.last_report(node);
  return report != nullptr && report->slow;
}

void Replica::compare_latencies() {
  std::vector<LatencyMonitor::VoterStats> peers;
  for (const Member& member : raft_->members().items) {
    const ProgressReport* const report = read_lease_.find_unexpired_report(member.node_id);
    if (report != nullptr && report->is_sender_available() && member.type == MemberType::voter)
      peers.push_back({.delivered_index = report->delivered_index, .max_latencies = report->latencies});
  }
  const bool was_slow = latency_monitor_.is_slower_than_peers();
  latency_monitor_.update_slow_status(peers, raft_->members().quorum_size());
  if (latency_monitor_.is_slower_than_peers() == was_slow) return;
  if (was_slow) return kLog.info("this node is no longer much slower than the others");
  const auto to_ms = [](SteadyTime::duration time) {
    return std::chrono::floor<std::chrono::milliseconds>(time).count();
  };
  kLog.error("this node is much slower than the others, and steps aside: check its disk and its processors",
             {{"write_ms", to_ms(latency_monitor_.max_latencies().write)},
              {"apply_ms", to_ms(latency_monitor_.max_latencies().apply)},
              {"directory", options_.directory.string()}});
}

// A transfer needs no write of this node: the successor has all entries, and the others elect it. One that fails holds
// up proposals for an election timeout, so they get the same time before the next.
void Replica::transfer_leadership_if_slow(SteadyTime now) {
  if (!latency_monitor_.is_slower_than_peers() || raft_->role() != Role::leader ||
      raft_->is_transferring_leadership() || now < transfer_attempts_.next_attempt_at)
    return;
  const std::vector<NodeId> candidates = raft_->leadership_transfer_candidates();
  if (candidates.empty()) return;
  const NodeId& successor = candidates[transfer_attempts_.count++ % candidates.size()];
  transfer_attempts_.next_attempt_at = now + 2 * options_.election_timeout;
  kLog.info("transferring leadership to a faster node", {{"to", successor.text()}});
  if (auto started = raft_->transfer_leadership(successor); !started)
    kLog.warn("cannot transfer leadership to a faster node", {{"reason", started.error()}});
}

void Replica::record_long_apply() {
  constexpr int kGraceFactor = 4;  // another node may need so many times as long
  const SteadyTime::duration elapsed =
      latency_monitor_.total_apply_time() - std::exchange(previous_apply_time_, latency_monitor_.total_apply_time());
  if (elapsed < options_.heartbeat_interval) return;
  const SteadyTime now = clock_.now();
  const SteadyTime::duration remaining = long_apply_.grace_period - (now - long_apply_.finished_at);
  long_apply_ = {.index = pipeline_.applied_index(),
                 .finished_at = now,
                 .grace_period = std::max(remaining, kGraceFactor * elapsed)};
}

// A node sends nothing while it applies. This node has applied the same, so it knows how long that may take. A follower
// can begin much later, if its link is thin: after its last report. One that has reported the batch, or whose
// connection has ended, is silent for another reason.
void Replica::mark_busy_peers_alive(SteadyTime now) {
  for (const Member& member : raft_->members().items) {
    const ProgressReport* const report = read_lease_.last_report(member.node_id);
    if (report == nullptr || !report->is_sender_available() || report->delivered_index >= long_apply_.index ||
        report->slow)
      continue;
    const SteadyTime followed_at =
        report->follower_term == raft_->term() ? read_lease_.last_contact(member.node_id) : SteadyTime{};
    if (now - std::max(long_apply_.finished_at, followed_at) < long_apply_.grace_period)
      raft_->mark_alive(member.member_id);
  }
}

// A request completes only when this node has delivered its entry, which needs the disk. If all disks hang, no other
// node is better, so requests wait.
std::optional<Error> Replica::hung_disk_error(SteadyTime now) const {
  if (!latency_monitor_.is_disk_hung(now) || !read_lease_.is_behind_site_peers(now)) return std::nullopt;
  return Error(errors::NodeDiskHangs{.directory = options_.directory.string()});
}

void Replica::fail_fast_if_unavailable(SteadyTime now) {
  if (raft_->is_log_empty()) return;  // The cluster is still forming.
  const bool has_no_leader = raft_->has_lost_leader_contact();
  leaderless_timer_.update(raft_->last_quorum_contact(),
                           !has_no_leader || discovery_.can_reach_quorum(raft_->members()), now);
  if (has_no_leader && leaderless_timer_.has_expired()) router_.expire_all(discovery_.last_quorum_loss_error());
  // Now, because this thread will hang as well when it writes its vote for the next leader.
  if (const auto error = hung_disk_error(now)) {
    proposals_.requeue(pipeline_.abort_in_flight(*error));
    router_.expire_all(error);
    pipeline_.expire_waiters(SteadyTime::max());
  }
}

// --- full disks ---

// A leader without disk space tries to transfer leadership to each other voter in turn. If none has space, the leader
// rejects changes.
void Replica::check_disk_space() {
  if (!is_open()) return;
  auto free_bytes = disk_.free_bytes();
  // With less than this, a write could fail and close the log.
  constexpr std::uint64_t kEssentialReserveBytes = 16u << 20;
  const std::uint64_t min_bytes = std::min(kEssentialReserveBytes, options_.min_free_bytes / 4);
  if (free_bytes && *free_bytes < min_bytes && options_.on_disk_full) {
    options_.on_disk_full();
    free_bytes = disk_.free_bytes();
  }
  const bool full = free_bytes && *free_bytes < options_.min_free_bytes;
  if (full != disk_full_) {
    disk_full_ = full;
    if (full) {
      error_ = errors::DiskNearlyFull{.free = format_byte_size(*free_bytes),
                                      .directory = options_.directory.string(),
                                      .least = format_byte_size(options_.min_free_bytes)};
      kLog.error("the disk is nearly full; changes are refused",
                 {{"directory", options_.directory.string()}, {"free", *free_bytes}});
    } else {
      error_ = {};
      kLog.info("the disk has enough space again; changes are accepted");
    }
  }
  const bool is_leader = raft_->role() == Role::leader;
  if (full && is_leader && !raft_->is_transferring_leadership()) transfer_leadership_for_full_disk();
  const bool should_reject = full && is_leader && !raft_->is_transferring_leadership();
  const bool accepts_essential = should_reject && *free_bytes >= min_bytes;
  const bool unchanged = should_reject == rejecting_proposals_ && accepts_essential == full_disk_mode_;
  rejecting_proposals_ = should_reject;
  full_disk_mode_ = accepts_essential;
  if (unchanged) return;
  if (!should_reject) return proposals_.open();
  if (accepts_essential) return proposals_.enter_full_disk_mode(error_);
  proposals_.close(error_);
  proposals_.reject_waiting(error_);
}

void Replica::transfer_leadership_for_full_disk() {
  constexpr std::chrono::minutes kRetryInterval{1};
  const SteadyTime now = clock_.now();
  if (now - last_transfer_at_ >= kRetryInterval) tried_transferees_.clear();
  for (const NodeId& candidate : raft_->leadership_transfer_candidates()) {
    if (!tried_transferees_.insert(candidate).second) continue;
    last_transfer_at_ = now;
    kLog.info("transferring leadership to a node that may have disk space", {{"to", candidate.text()}});
    if (auto started = raft_->transfer_leadership(candidate); !started) {
      kLog.warn("cannot transfer leadership to a node that may have disk space", {{"reason", started.error()}});
    }
    return;
  }
}

// --- the status ---

void Replica::run_periodic_checks() {
  using std::chrono::milliseconds;
  next_periodic_check_at_ = clock_.now() + std::clamp(options_.reopen_delay, milliseconds(1), milliseconds(1000));
  disk_usage_ = disk_.usage();
  check_disk_space();
  check_clock_skew();
}

void Replica::publish_status() {
  const SteadyTime now = clock_.now();
  if (phase_ == Phase::open) {
    if (options_.clock != nullptr && raft_->membership_log_index() != published_members_index_)
      options_.clock->set_members(options_.node_id, node_ids(raft_->members()),
                                  make_voter_list(raft_->members(), 0).nodes);
  } else {
    catch_up_.on_log_closed(now);
  }
  const MutexLock lock(status_mutex_);
  status_.node_id = options_.node_id;
  if (phase_ == Phase::open) {
    raft_->fill_status(status_);
    for (Status::MemberStatus& server : status_.members) {
      const ProgressReport* const report = read_lease_.find_unexpired_report(server.id);
      server.encryption_public_key = discovery_.find_encryption_public_key(server.id);
      server.slow = report != nullptr && report->slow;
      server.stalled = report != nullptr && report->stalled;
      server.left_behind = report != nullptr && report->persistently_stale;
    }
    published_members_index_ = raft_->membership_log_index();
    sole_voter_ = raft_->is_sole_voter();
    status_.command_versions = state_machine_.command_versions();
    status_.max_common_command_version =
        discovery_.max_common_command_version(raft_->members(), status_.command_versions.max_supported);
    status_.join_requests = discovery_.join_requests(raft_->members());
  } else {
    status_.role = Role::unavailable;
    status_.leader_id = 0;
    status_.leader_address.clear();
    status_.stale = !sole_voter_;
  }
  if (status_.bootstrap_wait_reason != discovery_.bootstrap_wait_reason())
    status_.bootstrap_wait_reason = discovery_.bootstrap_wait_reason();
  status_.removed = discovery_.is_local_node_removed() && status_.stale;  // the node may have been added again
  status_.stale = status_.stale || (phase_ == Phase::open && !catch_up_.is_caught_up());
  status_.catching_up = catch_up_.should_divert_clients(read_lease_.is_behind_site_peers(now), now);
  status_.slow = latency_monitor_.is_slower_than_peers();
  stale_.store(status_.stale, std::memory_order_relaxed);
  single_node_.store(sole_voter_ && status_.members.size() == 1, std::memory_order_relaxed);
  if (is_open()) is_observer_.store(raft_->is_observer(), std::memory_order_relaxed);
  status_.log_bytes = disk_usage_.log_bytes;
  status_.snapshot_bytes = disk_usage_.snapshot_bytes;
  status_.election_count = election_count_;
  status_.snapshots_taken = snapshots_taken_;
  status_.quorum_loss_error = discovery_.last_quorum_loss_error();
  std::string_view error =
      error_.message.empty() && phase_ == Phase::open ? raft_->missing_state_message() : error_.message;
  if (status_.quorum_loss_error) error = status_.quorum_loss_error->message;
  if (status_.error != error) status_.error = error;
}

Status Replica::status() const {
  Status status;
  {
    const MutexLock lock(status_mutex_);
    status = status_;
  }
  const auto counts = proposals_.stats();
  status.proposal_count = counts.total_count;
  status.failed_proposal_count = counts.failed_count;
  status.pending_proposal_count = counts.pending_count;
  const SteadyTime now = clock_.now();
  status.left_behind = read_lease_.is_persistently_stale(now);
  status.oldest_pending_work = latency_monitor_.oldest_pending_work(now);
  status.stalled = latency_monitor_.is_stalled(status.oldest_pending_work);
  if (const auto self = std::ranges::find(status.members, status.node_id, &Status::MemberStatus::id);
      self != status.members.end()) {
    self->slow = status.slow;
    self->stalled = status.stalled;
    self->left_behind = status.left_behind;
  }
  return status;
}

}  // namespace cc::consensus
