#include "store/consensus/commit_pipeline.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/check.h"
#include "base/crypto/crypto.h"
#include "store/consensus/errors.h"
#include "store/consensus/extract_if.h"
#include "store/consensus/logger.h"

namespace cc::consensus {
namespace {

// Limits of one transaction of the machine, and so of the replay after a crash.
constexpr std::size_t kMaxUncommitted = 8192;
constexpr std::size_t kMaxBytesUncommitted = 16u << 20;
constexpr auto kLongestTransaction = std::chrono::milliseconds(250);
// A batch of this size is committed before the node reports it. The others excuse its silence only until that report,
// and writing the pages can take much longer than applying.
constexpr std::size_t kLargeBatch = 512u << 10;
// Longer than the pauses between the batches of a busy group, also when its nodes wait for a processor.
constexpr auto kQuiet = std::chrono::milliseconds(50);

}  // namespace

// The newest delivery that has ended, and callbacks that wait for one. Deliveries end in order, on any thread.
class Pipeline::Deliveries {
 public:
  // Runs the callbacks once, when everything up to `index` is visible: now, or when that delivery ends.
  void when_ended(Index index, std::vector<Awaiting> callbacks) {
    {
      const std::lock_guard lock(mutex_);
      if (ended_ < index) {
        for (Awaiting& each : callbacks)
          waiting_.push_back({index, each.until, std::move(each.then)});
        return;
      }
    }
    for (Awaiting& each : callbacks)
      each.then({});
  }

  void ended(Index index) {
    std::vector<Awaiting> due;
    {
      const std::lock_guard lock(mutex_);
      ended_ = std::max(ended_, index);
      due = extract_if(waiting_, [&](const Awaiting& each) { return each.index <= ended_; });
    }
    for (Awaiting& each : due)
      each.then({});
  }

  Index newest() {
    const std::lock_guard lock(mutex_);
    return ended_;
  }

 private:
  std::mutex mutex_;
  Index ended_ = 0;                // guarded by mutex_
  std::vector<Awaiting> waiting_;  // guarded by mutex_
};

Pipeline::Pipeline(const Clock& clock, Pace& pace, Path folder, const SnapshotStore& snapshots, StateMachine& machine,
                   Proposals& proposals, const LogCallbacks& callbacks)
    : clock_(clock),
      pace_(pace),
      folder_(std::move(folder)),
      snapshots_(snapshots),
      machine_(machine),
      proposals_(proposals),
      callbacks_(callbacks),
      deliveries_(std::make_shared<Deliveries>()) {}

// --- proposals in flight ---

void Pipeline::sent(std::vector<Proposal> batch, Index first) {
  CHECK(in_flight_.empty() || in_flight_.back().first < first, in_flight_.back().first, first);
  for (Proposal& proposal : batch) {
    proposal.in_doubt = true;
    in_flight_.emplace_back(first++, std::move(proposal));
  }
}

std::vector<Proposal> Pipeline::take_back(const Error& why) {
  std::vector<Proposal> mine;
  std::vector<Proposal> from_peer;
  for (auto& [index, proposal] : std::exchange(in_flight_, {}))
    (proposal.from_peer ? from_peer : mine).push_back(std::move(proposal));
  proposals_.reject(std::move(from_peer), why);
  return mine;
}

// --- committed entries ---

void Pipeline::begin() {
  recovered_ = machine_.applied();
  log_matches_ = recovered_.index == 0;
  comparison_.begin({.index = recovered_.index, .hash = machine_.running_hash()});
  applied_ = reached_ = recovered_.index;
  last_delivery_ = 0;
  flushed_.store(applied_, std::memory_order_release);
}

std::unexpected<Error> Pipeline::log_mismatch(const Phrase& what, Index index) const {
  return fail(errors::StateOfAnotherLog{
      .applied = recovered_.index,
      .place = index == recovered_.index ? what : Phrase(errors::RaftPlaceLog{}),
      .folder = folder_.string(),
      .found = index == recovered_.index ? Phrase(errors::RaftAnotherCommand{}) : Phrase(errors::RaftNoCommand{})});
}

Result<> Pipeline::committed(Index index, std::string_view command) {
  if (index < recovered_.index) return {};
  if (index == recovered_.index) {
    log_matches_ = crc32(command) == recovered_.crc;
    if (!log_matches_) return log_mismatch(errors::RaftPlaceLog{}, index);
    return {};
  }
  // Must be checked before anything is applied: afterwards the state would seem to belong to this log.
  if (!log_matches_) return log_mismatch(errors::RaftPlaceLog{}, index);
  // The commands before this one were acknowledged, and must not be rolled back with it again.
  if (index == failed_index_) TRYV(commit());
  Committed& one = committed_.emplace_back(index, std::string(command), std::nullopt);
  committed_bytes_ += command.size();
  // The index identifies the proposal: they are taken back when this node stops leading, before another leader's entry
  // at their place can be on its disk.
  if (!in_flight_.empty() && in_flight_.front().first == index) {
    one.proposal = std::move(in_flight_.front().second);
    in_flight_.pop_front();
  }
  return {};
}

bool Pipeline::is_full() const {
  return committed_.size() >= kMaxUncommitted || committed_bytes_ >= kMaxBytesUncommitted;
}

Result<> Pipeline::restore(const SnapshotReference& reference, bool verified) {
  TRYV(commit());
  const StateMachine::Applied now = machine_.applied();
  if (now.index > reference.applied.index) return {};
  if (now.index == reference.applied.index) {
    log_matches_ = now.crc == reference.applied.crc;
    if (!log_matches_) return log_mismatch(errors::RaftPlaceSnapshot{}, now.index);
    return {};
  }
  const Pace::Applying applying(pace_);
  if (!verified) TRYV(snapshots_.verify(snapshots_.file(reference), reference));
  TRYV(unless_failed(machine_.restore(snapshots_.file(reference))));
  begin();
  if (recovered_.index != reference.applied.index || recovered_.crc != reference.applied.crc) {
    return fail(errors::SnapshotDoesNotMatchLog{.file = snapshots_.file(reference).string()});
  }
  log_matches_ = true;
  log.info("restored the state from a snapshot", {{"from", now.index}, {"to", recovered_.index}});
  return {};
}

Result<std::unique_ptr<StateMachine::Snapshot>> Pipeline::begin_snapshot() {
  TRYV(commit());
  TRY(auto snapshot, machine_.begin_snapshot());
  // The log up to the snapshot will be removed, so the snapshot must have everything that was applied.
  if (snapshot->applied().index != applied_) {
    return fail(Code::internal, fmt::format("the snapshot ends at entry {}, but entry {} is already applied",
                                            snapshot->applied().index, applied_));
  }
  return snapshot;
}

Result<> Pipeline::belongs_to_log(Index snapshot, Index last, bool all) const {
  if (recovered_.index > last) {
    return fail(errors::StateAheadOfLog{.applied = recovered_.index, .folder = folder_.string(), .last = last});
  }
  if (all && recovered_.index > snapshot && !log_matches_) return log_mismatch(errors::RaftPlaceLog{}, last);
  return {};
}

// --- the state machine ---

Result<> Pipeline::unless_failed(Result<> outcome) {
  failed_ = !outcome;
  delivery_pending_ |= failed_;
  return outcome;
}

Result<> Pipeline::apply() {
  if (committed_.empty()) return {};
  const Pace::Applying applying(pace_);
  batch_began_ = clock_.now();
  if (uncommitted_ == 0) transaction_began_ = batch_began_;
  last_batch_bytes_ = std::exchange(committed_bytes_, 0);
  for (auto each = committed_.begin(); each != committed_.end(); ++each) {
    CHECK(each->index > applied_, each->index, applied_);
    auto outcome = machine_.apply(each->index, each->command);
    if (!outcome) {
      failed_index_ = each->index;
      committed_.erase(committed_.begin(), each);  // the others are kept for roll_back()
      return std::unexpected(std::move(outcome).error());
    }
    applied_ = each->index;
    comparison_.applied({.index = applied_, .hash = machine_.running_hash()});
    ++applied_in_batch_;
    ++uncommitted_;
    uncommitted_bytes_ += each->command.size();
    if (each->proposal) answered_.push_back({*std::move(each->proposal), *std::move(outcome), each->index});
  }
  committed_.clear();
  batch_ended_ = clock_.now();
  return {};
}

Index Pipeline::visible() const {
  const Index ended = deliveries_->newest();
  return ended >= last_delivery_ ? std::max(applied_, reached_) : ended;
}

void Pipeline::when_delivered(Index index, Mono until, Log::Then then) {
  awaiting_.push_back({index, until, std::move(then)});
}

void Pipeline::expire(Mono now) {
  for (Awaiting& each : extract_if(awaiting_, [now](const Awaiting& one) { return one.until <= now; }))
    each.then(fail(errors::NodeBehindLog{.applied = applied_, .needed = each.index}));
}

Result<> Pipeline::deliver() {
  if (failed_) return fail(Code::internal, "the state machine has failed and was not rolled back");
  TRYV(unless_failed(apply()));
  const Index delivered_index = std::max(applied_, reached_);
  auto due = extract_if(awaiting_, [&](const Awaiting& each) { return each.index <= delivered_index; });
  if (applied_in_batch_ == 0 && !delivery_pending_) {
    if (due.empty()) return {};
    if (last_delivery_ == applied_) {
      deliveries_->when_ended(applied_, std::move(due));
      return {};
    }
  }
  const Pace::Applying applying(pace_);
  struct Delivery {
    std::vector<Answered> answers;
    std::vector<Awaiting> awaiting;
  };
  std::vector<Mono> since;
  since.reserve(answered_.size());
  std::uint64_t bytes = 0;
  for (const Answered& each : answered_) {
    since.push_back(each.proposal.since);
    bytes += each.proposal.bytes;
  }
  std::vector<Answered> for_peers = extract_if(answered_, [](const Answered& each) { return each.proposal.from_peer; });
  auto delivery = std::make_shared<Delivery>();
  delivery->answers = std::exchange(answered_, {});
  delivery->awaiting = std::move(due);
  // Must precede the answers: a caller that has its answer may propose again, or read its own change.
  proposals_.done(since.size(), bytes);
  delivered_.store(applied_, std::memory_order_release);
  auto delivered = unless_failed(machine_.deliver([delivery, deliveries = deliveries_, last = applied_] {
    deliveries->ended(last);
    for (Answered& each : delivery->answers)
      each.proposal.answer(std::move(each.outcome), each.index);
    for (Awaiting& each : delivery->awaiting)
      each.then({});
  }));
  if (!delivered) {
    std::ranges::move(for_peers, std::back_inserter(delivery->answers));
    proposals_.failed(delivery->answers.size());
    for (Answered& each : delivery->answers)
      each.proposal.answer(fail(unavailable_because(delivered.error())), 0);
    awaiting_.insert(awaiting_.end(), std::move_iterator(delivery->awaiting.begin()),
                     std::move_iterator(delivery->awaiting.end()));
    return delivered;
  }
  // Another node waits for its own delivery, so it need not wait for the end of this one. On a busy machine the replies
  // then share a packet with the new commit index.
  for (Answered& each : for_peers)
    each.proposal.answer(std::move(each.outcome), each.index);
  delivery_pending_ = false;
  last_delivery_ = applied_;
  const Mono now = clock_.now();
  for (const Mono& each : since)
    callbacks_.committed(now - each);
  if (const std::size_t count = std::exchange(applied_in_batch_, 0); count > 0)
    callbacks_.applied(now - batch_began_, count);
  return {};
}

Result<> Pipeline::commit() {
  TRYV(deliver());
  if (uncommitted_ == 0) return {};
  {
    const Pace::Applying applying(pace_);
    TRYV(unless_failed(machine_.commit()));
  }
  pace_.transaction_ended(applied_, uncommitted_, uncommitted_bytes_);
  uncommitted_ = uncommitted_bytes_ = 0;
  flushed_.store(applied_, std::memory_order_release);
  return {};
}

Mono Pipeline::commit_due() const {
  if (uncommitted_ == 0) return Mono::max();
  if (uncommitted_ >= kMaxUncommitted || uncommitted_bytes_ >= kMaxBytesUncommitted || last_batch_bytes_ >= kLargeBatch)
    return {};
  return std::min(batch_ended_ + kQuiet, transaction_began_ + kLongestTransaction);
}

std::size_t Pipeline::roll_back(const Error& why) {
  machine_.roll_back();
  failed_ = false;
  std::vector<Proposal> lost;
  for (Answered& applied : std::exchange(answered_, {}))
    lost.push_back(std::move(applied.proposal));
  for (Committed& each : std::exchange(committed_, {})) {
    if (each.proposal) lost.push_back(*std::move(each.proposal));
  }
  for (auto& [index, proposal] : std::exchange(in_flight_, {}))
    lost.push_back(std::move(proposal));
  committed_bytes_ = applied_in_batch_ = uncommitted_ = uncommitted_bytes_ = 0;
  const std::size_t count = lost.size();
  proposals_.reject(std::move(lost), why);
  return count;
}

// --- waiting for a flush ---

void Pipeline::when_flushed(Log::Then then) {
  const std::lock_guard lock(mutex_);
  waiting_.push_back(std::move(then));
}

bool Pipeline::flush_is_requested() const {
  const std::lock_guard lock(mutex_);
  return !waiting_.empty();
}

void Pipeline::notify_flushed(const Result<>& outcome) {
  std::vector<Log::Then> waiting;
  {
    const std::lock_guard lock(mutex_);
    waiting.swap(waiting_);
  }
  for (Log::Then& each : waiting)
    each(outcome);
}

}  // namespace cc::consensus
