// Replica: slow nodes (decision 0063), full disks, and the status.
#include <algorithm>
#include <utility>

#include "base/text/text.h"
#include "store/consensus/errors.h"
#include "store/consensus/logger.h"
#include "store/consensus/replica.h"

namespace cc::consensus {
namespace {

std::vector<NodeId> nodes_of(const Members& members) {
  std::vector<NodeId> nodes;
  nodes.reserve(members.all.size());
  for (const Member& member : members.all)
    nodes.push_back(member.node);
  return nodes;
}

}  // namespace

// --- slow nodes ---

bool Replica::is_slow(const NodeId& node) const {
  const ProgressReport* const report = settling_.last_report(node);
  return report != nullptr && report->slow;
}

void Replica::compare_pace() {
  std::vector<Pace::Voter> others;
  for (const Member& member : raft_->members().all) {
    const ProgressReport* const report = settling_.recent_report(member.node);
    if (report != nullptr && report->has_open_log() && member.membership == Membership::voter)
      others.push_back({.delivered = report->delivered, .longest = report->times});
  }
  const bool was_slow = pace_.slow();
  pace_.compare(others, raft_->members().majority());
  if (pace_.slow() == was_slow) return;
  if (was_slow) return log.info("this node is no longer much slower than the others");
  const auto in_ms = [](Mono::duration time) { return std::chrono::floor<std::chrono::milliseconds>(time).count(); };
  log.error("this node is much slower than the others, and steps aside: check its disk and its processors",
            {{"write_ms", in_ms(pace_.longest().write)},
             {"apply_ms", in_ms(pace_.longest().apply)},
             {"folder", options_.directory.string()}});
}

// A transfer needs no write of this node: the successor has all entries, and the others elect it. One that fails holds
// up proposals for an election timeout, so they get the same time before the next.
void Replica::hand_over_if_slow(Mono now) {
  if (!pace_.slow() || raft_->role() != Role::leader || raft_->transferring() || now < handovers_.next) return;
  const std::vector<NodeId> candidates = raft_->transfer_candidates();
  if (candidates.empty()) return;
  const NodeId& successor = candidates[handovers_.tried++ % candidates.size()];
  handovers_.next = now + 2 * options_.election_timeout;
  log.info("transferring leadership to a faster node", {{"to", successor.text()}});
  if (auto begun = raft_->transfer(successor); !begun)
    log.warn("cannot transfer leadership to a faster node", {{"reason", begun.error()}});
}

void Replica::note_long_apply() {
  constexpr int kPatience = 4;  // another node may need so many times as long
  const Mono::duration took = pace_.time_applying() - std::exchange(applying_before_, pace_.time_applying());
  if (took < options_.heartbeat_interval) return;
  const Mono now = clock_.now();
  const Mono::duration left = long_apply_.patience - (now - long_apply_.ended);
  long_apply_ = {.index = pipeline_.applied(), .ended = now, .patience = std::max(left, kPatience * took)};
}

// A node sends nothing while it applies. This node has applied the same, so it knows how long that may take. A follower
// can begin much later, if its link is thin: after its last report. One that has reported the batch, or whose
// connection has ended, is silent for another reason.
void Replica::wait_for_long_apply(Mono now) {
  for (const Member& member : raft_->members().all) {
    const ProgressReport* const report = settling_.last_report(member.node);
    if (report == nullptr || !report->has_open_log() || report->delivered >= long_apply_.index || report->slow)
      continue;
    const Mono followed_at = report->follows == raft_->term() ? settling_.last_heard(member.node) : Mono{};
    if (now - std::max(long_apply_.ended, followed_at) < long_apply_.patience) raft_->alive(member.id);
  }
}

// A request is answered when this node has delivered its entry, which needs the disk. If all disks hang, no other node
// is better, and requests wait.
std::optional<Error> Replica::refusal_by_hung_disk(Mono now) const {
  if (!pace_.disk_hangs(now) || !settling_.is_behind_its_site(now)) return std::nullopt;
  return Error(errors::NodeDiskHangs{.folder = options_.directory.string()});
}

void Replica::refuse_hopeless_requests(Mono now) {
  if (raft_->empty()) return;  // the group is being formed
  const bool has_no_leader = raft_->stale();
  leaderless_.check(raft_->last_contact(), !has_no_leader || discovery_.reaches_majority(raft_->members()), now);
  if (has_no_leader && leaderless_.is_hopeless()) leader_requests_.give_up(discovery_.majority_lost());
  // Now, because this thread will hang as well when it writes its vote for the next leader.
  if (const auto why = refusal_by_hung_disk(now)) {
    proposals_.put_back(pipeline_.take_back(*why));
    leader_requests_.give_up(why);
    pipeline_.expire(Mono::max());
  }
}

// --- full disks ---

// A leader without disk space transfers leadership to the other nodes, one after the other: one of them may have space.
// If none has, the leader refuses changes.
void Replica::check_disk() {
  if (!is_open()) return;
  auto room = disk_.free_bytes();
  // With less than this, a write could fail and close the log.
  constexpr std::uint64_t kRoomForEssential = 16u << 20;
  const std::uint64_t least = std::min(kRoomForEssential, options_.min_free_disk / 4);
  if (room && *room < least && options_.make_room) {
    options_.make_room();
    room = disk_.free_bytes();
  }
  const bool full = room && *room < options_.min_free_disk;
  if (full != disk_full_) {
    disk_full_ = full;
    if (full) {
      error_ = errors::DiskNearlyFull{.free = format_size(*room),
                                      .folder = options_.directory.string(),
                                      .least = format_size(options_.min_free_disk)};
      log.error("the disk is nearly full; changes are refused",
                {{"folder", options_.directory.string()}, {"free", *room}});
    } else {
      error_ = {};
      log.info("the disk has enough space again; changes are accepted");
    }
  }
  const bool leads = raft_->role() == Role::leader;
  if (full && leads && !raft_->transferring()) transfer_for_disk_space();
  const bool refuse = full && leads && !raft_->transferring();
  const bool takes_essential = refuse && *room >= least;
  const bool as_before = refuse == refuses_ && takes_essential == takes_essential_;
  refuses_ = refuse;
  takes_essential_ = takes_essential;
  if (as_before) return;
  if (!refuse) return proposals_.open();
  if (takes_essential) return proposals_.close_except_essential(error_);
  proposals_.close(error_);
  proposals_.reject_waiting(error_);
}

void Replica::transfer_for_disk_space() {
  constexpr std::chrono::minutes kAskAgain{1};
  const Mono now = clock_.now();
  if (now - last_transfer_ >= kAskAgain) transfer_tried_.clear();
  for (const NodeId& candidate : raft_->transfer_candidates()) {
    if (!transfer_tried_.insert(candidate).second) continue;
    last_transfer_ = now;
    log.info("transferring leadership to a node that may have disk space", {{"to", candidate.text()}});
    if (auto begun = raft_->transfer(candidate); !begun) {
      log.warn("cannot transfer leadership to a node that may have disk space", {{"reason", begun.error()}});
    }
    return;
  }
}

// --- the status ---

void Replica::measure() {
  using std::chrono::milliseconds;
  next_measurement_ = clock_.now() + std::clamp(options_.reopen_delay, milliseconds(1), milliseconds(1000));
  usage_ = disk_.usage();
  check_disk();
  compare_clocks();
}

void Replica::publish() {
  const Mono now = clock_.now();
  if (phase_ == Phase::open) {
    if (options_.clock != nullptr && raft_->members_index() != published_members_)
      options_.clock->set_members(options_.node_id, nodes_of(raft_->members()), voters_of(raft_->members(), 0).nodes);
  } else {
    catch_up_.closed(now);
  }
  const std::lock_guard lock(status_mutex_);
  status_.node_id = options_.node_id;
  if (phase_ == Phase::open) {
    raft_->fill(status_);
    for (Status::Server& server : status_.servers) {
      const ProgressReport* const report = settling_.recent_report(server.id);
      server.settings_id = discovery_.settings_id_of(server.id);
      server.slow = report != nullptr && report->slow;
      server.stalled = report != nullptr && report->stalled;
      server.left_behind = report != nullptr && report->left_behind;
    }
    published_members_ = raft_->members_index();
    only_voter_ = raft_->only_voter();
    status_.versions = machine_.versions();
    status_.version_known_by_all = discovery_.version_known_by_all(raft_->members(), status_.versions.known);
    status_.applicants = discovery_.applicants(raft_->members());
  } else {
    status_.role = Role::unavailable;
    status_.leader_id = 0;
    status_.leader_address.clear();
    status_.stale = !only_voter_;
  }
  if (status_.waits_for != discovery_.waits_for()) status_.waits_for = discovery_.waits_for();
  status_.removed = discovery_.removed() && status_.stale;  // the node may have been added again
  status_.stale = status_.stale || (phase_ == Phase::open && !catch_up_.done());
  status_.catching_up = catch_up_.keeps_clients_away(settling_.is_behind_its_site(now), now);
  status_.slow = pace_.slow();
  stale_.store(status_.stale, std::memory_order_relaxed);
  alone_.store(only_voter_ && status_.servers.size() == 1, std::memory_order_relaxed);
  if (is_open()) observes_.store(raft_->observes(), std::memory_order_relaxed);
  status_.log_bytes = usage_.log;
  status_.snapshot_bytes = usage_.snapshots;
  status_.elections = elections_;
  status_.snapshots_taken = snapshots_taken_;
  status_.majority_lost = discovery_.majority_lost();
  std::string_view error = error_.message.empty() && phase_ == Phase::open ? raft_->error() : error_.message;
  if (status_.majority_lost) error = status_.majority_lost->message;
  if (status_.error != error) status_.error = error;
}

Status Replica::status() const {
  Status status;
  {
    const std::lock_guard lock(status_mutex_);
    status = status_;
  }
  const auto counts = proposals_.counts();
  status.proposals = counts.proposals;
  status.proposals_failed = counts.failed;
  status.pending = counts.pending;
  const Mono now = clock_.now();
  status.left_behind = settling_.is_left_behind(now);
  status.oldest_work = pace_.oldest_work(now);
  status.stalled = pace_.is_stalled(status.oldest_work);
  if (const auto self = std::ranges::find(status.servers, status.node_id, &Status::Server::id);
      self != status.servers.end()) {
    self->slow = status.slow;
    self->stalled = status.stalled;
    self->left_behind = status.left_behind;
  }
  return status;
}

}  // namespace cc::consensus
