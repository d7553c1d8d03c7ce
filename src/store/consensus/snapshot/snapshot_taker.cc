#include "store/consensus/snapshot/snapshot_taker.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "store/consensus/logger.h"

namespace cc::consensus {
namespace {

constexpr std::uint64_t kBytesOfAnEntry = 64;      // overhead of an entry beside its content
constexpr std::uint64_t kMaxBytesKept = 8u << 20;  // entries in memory that a snapshot also contains
constexpr std::uint64_t kRarelyAtMost = 4;         // maximum factor between snapshots of a large state
constexpr std::uint64_t kTimesApart = 8;           // each node delays its snapshots by this part of the interval
constexpr std::uint64_t kMaxKeptForMembers = 8;    // so many times snapshot_after_bytes

// A snapshot without a copy.
Result<SnapshotReference> leave_in_place(StateMachine::Snapshot& snapshot) {
  const SnapshotReference reference{.applied = snapshot.applied(), .bytes = snapshot.bytes(), .in_place = true};
  TRYV(snapshot.secure());
  return reference;
}

}  // namespace

void SnapshotTaker::loaded(SnapshotPoint point, const SnapshotReference& reference) {
  newest_ = std::move(point);
  in_place_ = reference.in_place;
  size_ = reference.bytes;
}

void SnapshotTaker::installed(SnapshotPoint point, const SnapshotReference& reference) {
  newest_ = std::move(point);
  in_place_ = false;
  entry_sizes_.clear();
  if (reference.is_empty()) return;
  size_ = reference.bytes;
  bytes_at_snapshot_ = bytes_applied_;
}

void SnapshotTaker::entry_applied(std::size_t bytes) {
  bytes_applied_ += bytes + kBytesOfAnEntry;
  entry_sizes_.push_back(bytes);
  if (entry_sizes_.size() > options_.trailing_entries) entry_sizes_.pop_front();
}

void SnapshotTaker::set_copy_wanted(bool wanted, Index last) {
  if (!wanted) {
    copy_wanted_.reset();
  } else if (!copy_wanted_) {
    copy_wanted_ = {.from = last, .since = clock_.now()};
  }
}

// The cost of a copy grows with the state: larger states are copied less often, and above Options::copied_state only
// when a member needs a copy. The nodes take their snapshots at different times.
std::uint64_t SnapshotTaker::bytes_between_snapshots(const Members& members) const {
  const std::uint64_t least = options_.snapshot_after_bytes;
  const std::uint64_t bytes = is_copied(size_) ? std::clamp(size_, least, kRarelyAtMost * least) : least;
  const auto place = std::ranges::count_if(members.all, [&](const Member& one) { return one.node < options_.node_id; });
  return bytes + bytes * static_cast<std::uint64_t>(place) / kTimesApart;
}

// Whether to copy the state for a member whose missing entries are no longer in the log. The copy must have everything
// that was in the log when it was requested, so this waits until that is committed. The wait is limited, because the
// commit may need that member.
bool SnapshotTaker::copy_is_due(Index applied) const {
  if (!copy_wanted_) return false;
  return applied >= copy_wanted_->from || clock_.now() - copy_wanted_->since >= options_.election_timeout;
}

// Keeps entries for a member that installs a copy or was disconnected, if they are not too many: without them it would
// need another copy.
bool SnapshotTaker::others_need_entries() const {
  const std::uint64_t max = kMaxKeptForMembers * options_.snapshot_after_bytes;
  return bytes_applied_ - bytes_at_snapshot_ < max && owner_.member_is_behind(newest_.index);
}

bool SnapshotTaker::is_due(Index applied, const Members& members, bool requested) const {
  const Index entries = applied - newest_.index;
  if (copy_is_due(applied)) return entries > 0 || in_place_;
  if (entries == 0) return false;
  if (requested) return true;
  const unsigned max = options_.snapshot_after_entries;
  const bool due =
      (max != 0 && entries >= max) || bytes_applied_ - bytes_at_snapshot_ >= bytes_between_snapshots(members);
  return due && (is_copied(size_) || !others_need_entries());
}

void SnapshotTaker::begin(SnapshotPoint point, bool requested) {
  CHECK(!busy() && !storage_.putting(), busy());
  CHECK(point.index >= newest_.index, point.index, newest_.index);  // the log may lack the entries in between
  const bool for_a_member = copy_is_due(point.index);
  const auto copies = [&](std::uint64_t bytes) { return for_a_member || is_copied(bytes); };
  if (!store_.may_begin(copies(size_) ? size_ : 0)) return;
  auto source = owner_.begin_snapshot();
  if (!source) return store_.failed(source.error());
  const std::uint64_t bytes = (*source)->bytes();
  if (!store_.may_begin(copies(bytes) ? bytes : 0)) return;
  current_ = std::make_unique<InProgress>();
  current_->source = *std::move(source);
  current_->point = std::move(point);
  current_->bytes_applied = bytes_applied_;
  current_->copies = copies(bytes);
  current_->keep = requested ? 1 : entries_worth_keeping();
  // Keeps the entries after the previous snapshot: nodes that lack older ones need a copy.
  if (!is_copied(bytes) && !requested)
    current_->keep = std::max(current_->keep, static_cast<unsigned>(current_->point.index - newest_.index));
  storage_.run(
      [this] {
        StateMachine::Snapshot& state = *current_->source;
        current_->written = current_->copies ? store_.write(state) : leave_in_place(state);
      },
      [this] { written(); });
}

void SnapshotTaker::written() {
  current_->source.reset();
  if (closing_) return current_.reset();
  if (!*current_->written) {
    store_.failed(current_->written->error());
    return current_.reset();
  }
  // One more entry than in memory: after a restart the first one cannot be sent, it only provides its term.
  const unsigned keep = current_->keep + 1;
  storage_.put_snapshot(current_->point, (**current_->written).encode(), keep);
}

std::optional<SnapshotTaker::Taken> SnapshotTaker::end(Result<> how) {
  const std::unique_ptr<InProgress> taken = std::move(current_);
  if (closing_) return std::nullopt;
  CHECK(taken && taken->written && *taken->written);  // only a complete snapshot replaces entries of the log
  if (!how) {
    store_.failed(how.error());
    return std::nullopt;
  }
  const SnapshotReference& reference = **taken->written;
  loaded(std::move(taken->point), reference);
  bytes_at_snapshot_ = taken->bytes_applied;
  store_.done(reference);
  log.info(in_place_ ? "truncated the log" : "took a snapshot", {{"index", newest_.index}, {"bytes", reference.bytes}});
  return Taken{.reference = reference, .until = newest_.index - std::min<Index>(taken->keep, newest_.index)};
}

// The number of newest entries in memory that fit into kMaxBytesKept.
unsigned SnapshotTaker::entries_worth_keeping() const {
  unsigned count = 0;
  std::size_t bytes = 0;
  for (auto size = entry_sizes_.rbegin(); size != entry_sizes_.rend() && bytes + *size <= kMaxBytesKept; ++size) {
    bytes += *size;
    ++count;
  }
  return std::max(1u, count);  // 0 would remove the whole log
}

}  // namespace cc::consensus
