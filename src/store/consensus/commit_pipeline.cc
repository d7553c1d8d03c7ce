#include "store/consensus/commit_pipeline.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/check.h"
#include "base/crypto/crypto.h"
#include "base/mutex.h"
#include "store/consensus/errors.h"
#include "store/consensus/extract_if.h"
#include "store/consensus/logger.h"

namespace cc::consensus {
namespace {

// Limits of one transaction of the machine, and so of the replay after a crash.
constexpr std::size_t kMaxUncommitted = 8192;
constexpr std::size_t kMaxBytesUncommitted = 16u << 20;
// Projections wait for the commit. But at thousands of commands a second, each commit rewrites the same pages of the
// indexes, so a transaction then stays open for longer.
constexpr std::chrono::microseconds kUsualTransactionAge{250'000}, kMaxTransactionAge{1'000'000}, kAgePerCommand{500};
// A batch of this size is committed before the node reports it. Peers tolerate our silence only until that report, and
// writing the pages can take much longer than applying.
constexpr std::size_t kLargeBatchBytes = 512u << 10;
// Longer than the gaps between batches in a busy cluster, even if its nodes are short of CPU.
constexpr auto kIdleCommitDelay = std::chrono::milliseconds(50);

}  // namespace

// The latest delivery that has ended, and callbacks that wait for one. Deliveries end in order, on any thread.
class CommitPipeline::DeliveryTracker {
 public:
  // Runs the callbacks once, when everything up to `index` is visible: now, or when that delivery ends.
  void when_finished(Index index, std::vector<DeliveryWaiter> callbacks) {
    {
      const MutexLock lock(mutex_);
      if (finished_index_ < index) {
        for (DeliveryWaiter& waiter : callbacks)
          waiters_.push_back({index, waiter.deadline, std::move(waiter.callback)});
        return;
      }
    }
    for (DeliveryWaiter& waiter : callbacks)
      waiter.callback({});
  }

  void mark_finished(Index index) {
    std::vector<DeliveryWaiter> due;
    {
      const MutexLock lock(mutex_);
      finished_index_ = std::max(finished_index_, index);
      due = extract_if(waiters_,
                       [finished = finished_index_](const DeliveryWaiter& waiter) { return waiter.index <= finished; });
    }
    for (DeliveryWaiter& waiter : due)
      waiter.callback({});
  }

  Index finished_index() {
    const MutexLock lock(mutex_);
    return finished_index_;
  }

 private:
  Mutex mutex_;
  Index finished_index_ GUARDED_BY(mutex_) = 0;
  std::vector<DeliveryWaiter> waiters_ GUARDED_BY(mutex_);
};

CommitPipeline::CommitPipeline(const Clock& clock, LatencyMonitor& latency_monitor, Path directory,
                               const SnapshotStore& snapshots, StateMachine& state_machine, ProposalQueue& proposals,
                               const LogCallbacks& callbacks)
    : clock_(clock),
      latency_monitor_(latency_monitor),
      directory_(std::move(directory)),
      snapshots_(snapshots),
      state_machine_(state_machine),
      proposals_(proposals),
      callbacks_(callbacks),
      delivery_tracker_(std::make_shared<DeliveryTracker>()) {}

// --- proposals in flight ---

void CommitPipeline::track_in_flight(std::vector<Proposal> batch, Index first_index) {
  CHECK(in_flight_.empty() || in_flight_.back().first < first_index, in_flight_.back().first, first_index);
  for (Proposal& proposal : batch) {
    proposal.outcome_unknown = true;
    in_flight_.emplace_back(first_index++, std::move(proposal));
  }
}

std::vector<Proposal> CommitPipeline::abort_in_flight(const Error& error_for_peers) {
  std::vector<Proposal> local;
  std::vector<Proposal> from_peer;
  for (auto& [index, proposal] : std::exchange(in_flight_, {}))
    (proposal.from_peer ? from_peer : local).push_back(std::move(proposal));
  proposals_.reject(std::move(from_peer), error_for_peers);
  return local;
}

// --- committed entries ---

void CommitPipeline::reset() {
  recovered_position_ = state_machine_.last_applied();
  log_matches_ = recovered_position_.index == 0;
  hash_checker_.reset({.index = recovered_position_.index, .hash = state_machine_.running_hash()});
  applied_index_ = processed_index_ = recovered_position_.index;
  last_delivery_index_ = 0;
  flushed_index_.store(applied_index_, std::memory_order_release);
}

std::unexpected<Error> CommitPipeline::log_mismatch_error(const LocalizedMessage& location, Index index) const {
  return fail(errors::StateOfAnotherLog{
      .applied = recovered_position_.index,
      .location = index == recovered_position_.index ? location : LocalizedMessage(errors::RaftLocationLog{}),
      .directory = directory_.string(),
      .found = index == recovered_position_.index ? LocalizedMessage(errors::RaftAnotherCommand{})
                                                  : LocalizedMessage(errors::RaftNoCommand{})});
}

Result<> CommitPipeline::enqueue_committed(Index index, std::string_view command) {
  if (index < recovered_position_.index) return {};
  if (index == recovered_position_.index) {
    log_matches_ = crc32(command) == recovered_position_.command_crc;
    if (!log_matches_) return log_mismatch_error(errors::RaftLocationLog{}, index);
    return {};
  }
  // Must be checked before anything is applied: afterwards the state would seem to belong to this log.
  if (!log_matches_) return log_mismatch_error(errors::RaftLocationLog{}, index);
  // The commands before this one were acknowledged, and must not be rolled back with it again.
  if (index == failed_index_) TRYV(commit_transaction());
  CommittedEntry& entry = committed_entries_.emplace_back(index, std::string(command), std::nullopt);
  committed_bytes_ += command.size();
  // Matching by index alone is safe: proposals are reclaimed when this node loses leadership, before another leader's
  // entry at the same index can reach its disk.
  if (!in_flight_.empty() && in_flight_.front().first == index) {
    entry.proposal = std::move(in_flight_.front().second);
    in_flight_.pop_front();
  }
  return {};
}

bool CommitPipeline::is_full() const {
  return committed_entries_.size() >= kMaxUncommitted || committed_bytes_ >= kMaxBytesUncommitted;
}

Result<> CommitPipeline::restore(const SnapshotReference& reference, bool checksum_verified) {
  TRYV(commit_transaction());
  const StateMachine::AppliedPosition current = state_machine_.last_applied();
  if (current.index > reference.last_applied.index) return {};
  if (current.index == reference.last_applied.index) {
    log_matches_ = current.command_crc == reference.last_applied.command_crc;
    if (!log_matches_) return log_mismatch_error(errors::RaftLocationSnapshot{}, current.index);
    return {};
  }
  const LatencyMonitor::ScopedApplyTimer apply_timer(latency_monitor_);
  if (!checksum_verified) TRYV(snapshots_.verify(snapshots_.file_path(reference), reference));
  TRYV(record_if_failed(state_machine_.restore(snapshots_.file_path(reference))));
  reset();
  if (recovered_position_.index != reference.last_applied.index ||
      recovered_position_.command_crc != reference.last_applied.command_crc) {
    return fail(errors::SnapshotDoesNotMatchLog{.file = snapshots_.file_path(reference).string()});
  }
  log_matches_ = true;
  kLog.info("restored the state from a snapshot", {{"from", current.index}, {"to", recovered_position_.index}});
  return {};
}

Result<std::unique_ptr<StateMachine::Snapshot>> CommitPipeline::begin_snapshot() {
  TRYV(commit_transaction());
  TRY(auto snapshot, state_machine_.begin_snapshot());
  // The log up to the snapshot will be removed, so the snapshot must have everything that was applied.
  if (snapshot->last_applied().index != applied_index_) {
    return fail(Code::internal, fmt::format("the snapshot ends at entry {}, but entry {} is already applied",
                                            snapshot->last_applied().index, applied_index_));
  }
  return snapshot;
}

Result<> CommitPipeline::check_state_matches_log(Index snapshot_index, Index last_index, bool fully_replayed) const {
  if (recovered_position_.index > last_index) {
    return fail(errors::StateAheadOfLog{
        .applied = recovered_position_.index, .directory = directory_.string(), .last = last_index});
  }
  if (fully_replayed && recovered_position_.index > snapshot_index && !log_matches_)
    return log_mismatch_error(errors::RaftLocationLog{}, last_index);
  return {};
}

// --- the state machine ---

Result<> CommitPipeline::record_if_failed(Result<> outcome) {
  failed_ = !outcome;
  delivery_pending_ |= failed_;
  return outcome;
}

Result<> CommitPipeline::apply() {
  if (committed_entries_.empty()) return {};
  const LatencyMonitor::ScopedApplyTimer apply_timer(latency_monitor_);
  batch_started_at_ = clock_.now();
  if (uncommitted_count_ == 0) transaction_started_at_ = batch_started_at_;
  last_batch_bytes_ = std::exchange(committed_bytes_, 0);
  for (auto it = committed_entries_.begin(); it != committed_entries_.end(); ++it) {
    CHECK(it->index > applied_index_, it->index, applied_index_);
    auto outcome = state_machine_.apply(it->index, it->command);
    if (!outcome) {
      failed_index_ = it->index;
      committed_entries_.erase(committed_entries_.begin(), it);  // the others are kept for roll_back()
      return std::unexpected(std::move(outcome).error());
    }
    applied_index_ = it->index;
    hash_checker_.record_applied({.index = applied_index_, .hash = state_machine_.running_hash()});
    ++applied_in_batch_;
    ++uncommitted_count_;
    uncommitted_bytes_ += it->command.size();
    if (it->proposal) applied_proposals_.push_back({*std::move(it->proposal), *std::move(outcome), it->index});
  }
  committed_entries_.clear();
  batch_finished_at_ = clock_.now();
  return {};
}

Index CommitPipeline::visible_index() const {
  const Index finished = delivery_tracker_->finished_index();
  return finished >= last_delivery_index_ ? std::max(applied_index_, processed_index_) : finished;
}

void CommitPipeline::notify_when_delivered(Index index, SteadyTime deadline, Log::DoneCallback callback) {
  delivery_waiters_.push_back({index, deadline, std::move(callback)});
}

void CommitPipeline::expire_waiters(SteadyTime now) {
  for (DeliveryWaiter& waiter :
       extract_if(delivery_waiters_, [now](const DeliveryWaiter& candidate) { return candidate.deadline <= now; }))
    waiter.callback(fail(errors::NodeBehindLog{.applied = applied_index_, .needed = waiter.index}));
}

Result<> CommitPipeline::apply_and_deliver() {
  if (failed_) return fail(Code::internal, "the state machine has failed and was not rolled back");
  TRYV(record_if_failed(apply()));
  const Index delivered_index = std::max(applied_index_, processed_index_);
  auto due =
      extract_if(delivery_waiters_, [&](const DeliveryWaiter& waiter) { return waiter.index <= delivered_index; });
  if (applied_in_batch_ == 0 && !delivery_pending_) {
    if (due.empty()) return {};
    if (last_delivery_index_ == applied_index_) {
      delivery_tracker_->when_finished(applied_index_, std::move(due));
      return {};
    }
  }
  const LatencyMonitor::ScopedApplyTimer apply_timer(latency_monitor_);
  struct Delivery {
    std::vector<AppliedProposal> proposals;
    std::vector<DeliveryWaiter> waiters;
  };
  std::vector<SteadyTime> start_times;
  start_times.reserve(applied_proposals_.size());
  std::uint64_t bytes = 0;
  for (const AppliedProposal& item : applied_proposals_) {
    start_times.push_back(item.proposal.proposed_at);
    bytes += item.proposal.size_bytes;
  }
  std::vector<AppliedProposal> for_peers =
      extract_if(applied_proposals_, [](const AppliedProposal& item) { return item.proposal.from_peer; });
  auto delivery = std::make_shared<Delivery>();
  delivery->proposals = std::exchange(applied_proposals_, {});
  delivery->waiters = std::move(due);
  // Must precede the responses: a caller that has its response may propose again, or read its own change.
  proposals_.release_capacity(start_times.size(), bytes);
  delivered_index_.store(applied_index_, std::memory_order_release);
  auto delivered = record_if_failed(
      state_machine_.deliver_to_readers([delivery, deliveries = delivery_tracker_, last_index = applied_index_] {
        deliveries->mark_finished(last_index);
        for (AppliedProposal& item : delivery->proposals)
          item.proposal.on_response(std::move(item.result), item.index);
        for (DeliveryWaiter& waiter : delivery->waiters)
          waiter.callback({});
      }));
  if (!delivered) {
    std::ranges::move(for_peers, std::back_inserter(delivery->proposals));
    proposals_.record_failures(delivery->proposals.size());
    for (AppliedProposal& item : delivery->proposals)
      item.proposal.on_response(fail(to_unavailable_error(delivered.error())), 0);
    delivery_waiters_.insert(delivery_waiters_.end(), std::move_iterator(delivery->waiters.begin()),
                             std::move_iterator(delivery->waiters.end()));
    return delivered;
  }
  // Another node waits for its own delivery, so it need not wait for the end of this one. On a busy machine the replies
  // then share a packet with the new commit index.
  for (AppliedProposal& item : for_peers)
    item.proposal.on_response(std::move(item.result), item.index);
  delivery_pending_ = false;
  last_delivery_index_ = applied_index_;
  const SteadyTime now = clock_.now();
  for (const SteadyTime& started_at : start_times)
    callbacks_.on_committed(now - started_at);
  if (const std::size_t count = std::exchange(applied_in_batch_, 0); count > 0)
    callbacks_.on_applied(now - batch_started_at_, count);
  return {};
}

Result<> CommitPipeline::commit_transaction() {
  TRYV(apply_and_deliver());
  if (uncommitted_count_ == 0) return {};
  {
    const LatencyMonitor::ScopedApplyTimer apply_timer(latency_monitor_);
    TRYV(record_if_failed(state_machine_.commit()));
  }
  latency_monitor_.on_transaction_committed(applied_index_, uncommitted_count_, uncommitted_bytes_);
  uncommitted_count_ = uncommitted_bytes_ = 0;
  flushed_index_.store(applied_index_, std::memory_order_release);
  return {};
}

SteadyTime CommitPipeline::transaction_commit_deadline() const {
  if (uncommitted_count_ == 0) return SteadyTime::max();
  if (uncommitted_count_ >= kMaxUncommitted || uncommitted_bytes_ >= kMaxBytesUncommitted ||
      last_batch_bytes_ >= kLargeBatchBytes)
    return {};
  const auto max_age =
      std::clamp(kAgePerCommand * static_cast<int>(uncommitted_count_), kUsualTransactionAge, kMaxTransactionAge);
  return std::min(batch_finished_at_ + kIdleCommitDelay, transaction_started_at_ + max_age);
}

std::size_t CommitPipeline::roll_back_and_reject_proposals(const Error& error) {
  state_machine_.roll_back();
  failed_ = false;
  std::vector<Proposal> lost;
  for (AppliedProposal& applied : std::exchange(applied_proposals_, {}))
    lost.push_back(std::move(applied.proposal));
  for (CommittedEntry& entry : std::exchange(committed_entries_, {})) {
    if (entry.proposal) lost.push_back(*std::move(entry.proposal));
  }
  for (auto& [index, proposal] : std::exchange(in_flight_, {}))
    lost.push_back(std::move(proposal));
  committed_bytes_ = applied_in_batch_ = uncommitted_count_ = uncommitted_bytes_ = 0;
  const std::size_t count = lost.size();
  proposals_.reject(std::move(lost), error);
  return count;
}

// --- waiting for a flush ---

void CommitPipeline::notify_when_flushed(Log::DoneCallback callback) {
  const MutexLock lock(mutex_);
  flush_waiters_.push_back(std::move(callback));
}

bool CommitPipeline::is_flush_requested() const {
  const MutexLock lock(mutex_);
  return !flush_waiters_.empty();
}

void CommitPipeline::complete_flush_waiters(const Result<>& outcome) {
  std::vector<Log::DoneCallback> waiting;
  {
    const MutexLock lock(mutex_);
    waiting.swap(flush_waiters_);
  }
  for (Log::DoneCallback& callback : waiting)
    callback(outcome);
}

}  // namespace cc::consensus
