#include "store/consensus/snapshot/snapshotter.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "store/consensus/logger.h"

namespace cc::consensus {
namespace {

constexpr std::uint64_t kEntryOverheadBytes = 64;      // overhead of an entry beside its content
constexpr std::uint64_t kMaxTrailingBytes = 8u << 20;  // Limits the entries kept in memory after a snapshot.
constexpr std::uint64_t kMaxIntervalFactor = 4;        // maximum factor between snapshots of a large state
constexpr std::uint64_t kStaggerDivisor = 8;           // each node delays its snapshots by this part of the interval
constexpr std::uint64_t kMaxRetentionFactor = 8;       // A multiple of snapshot_threshold_bytes.

// A snapshot without a copy.
Result<SnapshotReference> snapshot_in_place(StateMachine::Snapshot& snapshot) {
  const SnapshotReference reference{
      .last_applied = snapshot.last_applied(), .size_bytes = snapshot.size_bytes(), .uses_live_state_file = true};
  TRYV(snapshot.sync_live_state_file());
  return reference;
}

}  // namespace

void Snapshotter::on_loaded(SnapshotMetadata metadata, const SnapshotReference& reference) {
  latest_ = std::move(metadata);
  uses_live_state_file_ = reference.uses_live_state_file;
  latest_size_bytes_ = reference.size_bytes;
}

void Snapshotter::on_installed(SnapshotMetadata metadata, const SnapshotReference& reference) {
  latest_ = std::move(metadata);
  uses_live_state_file_ = false;
  entry_sizes_.clear();
  if (reference.is_empty()) return;
  latest_size_bytes_ = reference.size_bytes;
  bytes_at_snapshot_ = bytes_applied_;
}

void Snapshotter::on_entry_applied(std::size_t bytes) {
  bytes_applied_ += bytes + kEntryOverheadBytes;
  entry_sizes_.push_back(bytes);
  if (entry_sizes_.size() > options_.trailing_entries) entry_sizes_.pop_front();
}

void Snapshotter::set_peer_needs_snapshot(bool needed, Index last_index) {
  if (!needed) {
    copy_request_.reset();
  } else if (!copy_request_) {
    copy_request_ = {.min_index = last_index, .requested_at = clock_.now()};
  }
}

// The cost of a copy grows with the state, so larger states are copied less often, and above
// Options::max_snapshot_copy_bytes only on demand. The interval differs per node, to stagger their snapshots.
std::uint64_t Snapshotter::bytes_between_snapshots(const MemberList& members) const {
  const std::uint64_t min_bytes = options_.snapshot_threshold_bytes;
  const std::uint64_t bytes = should_copy(latest_size_bytes_)
                                  ? std::clamp(latest_size_bytes_, min_bytes, kMaxIntervalFactor * min_bytes)
                                  : min_bytes;
  const auto rank =
      std::ranges::count_if(members.items, [&](const Member& member) { return member.node_id < options_.node_id; });
  return bytes + bytes * static_cast<std::uint64_t>(rank) / kStaggerDivisor;
}

// Whether to copy the state for a member whose missing entries are no longer in the log. The copy must have everything
// that was in the log when it was requested, so this waits until that is committed. The wait is limited, because the
// commit may need that member.
bool Snapshotter::is_copy_due(Index applied_index) const {
  if (!copy_request_) return false;
  return applied_index >= copy_request_->min_index ||
         clock_.now() - copy_request_->requested_at >= options_.election_timeout;
}

// Keeps entries for a member that installs a copy or was disconnected, if they are not too many: without them it would
// need another copy.
bool Snapshotter::should_retain_entries() const {
  const std::uint64_t max = kMaxRetentionFactor * options_.snapshot_threshold_bytes;
  return bytes_applied_ - bytes_at_snapshot_ < max && delegate_.has_member_behind(latest_.index);
}

bool Snapshotter::is_due(Index applied_index, const MemberList& members, bool force) const {
  const Index entries = applied_index - latest_.index;
  if (is_copy_due(applied_index)) return entries > 0 || uses_live_state_file_;
  if (entries == 0) return false;
  if (force) return true;
  const unsigned max = options_.snapshot_threshold_entries;
  const bool due =
      (max != 0 && entries >= max) || bytes_applied_ - bytes_at_snapshot_ >= bytes_between_snapshots(members);
  return due && (should_copy(latest_size_bytes_) || !should_retain_entries());
}

void Snapshotter::start(SnapshotMetadata metadata, bool force) {
  CHECK(!is_busy() && !storage_.is_saving_snapshot(), is_busy());
  CHECK(metadata.index >= latest_.index, metadata.index, latest_.index);  // the log may lack the entries in between
  const bool is_for_member = is_copy_due(metadata.index);
  const auto makes_copy = [&](std::uint64_t bytes) { return is_for_member || should_copy(bytes); };
  if (!store_.can_start_snapshot(makes_copy(latest_size_bytes_) ? latest_size_bytes_ : 0)) return;
  auto source = delegate_.begin_snapshot();
  if (!source) return store_.on_snapshot_failed(source.error());
  const std::uint64_t bytes = (*source)->size_bytes();
  if (!store_.can_start_snapshot(makes_copy(bytes) ? bytes : 0)) return;
  pending_ = std::make_unique<PendingSnapshot>();
  pending_->source = *std::move(source);
  pending_->metadata = std::move(metadata);
  pending_->bytes_applied = bytes_applied_;
  pending_->makes_copy = makes_copy(bytes);
  pending_->trailing_entries = force ? 1 : trailing_entry_count();
  // Keeps the entries after the previous snapshot: nodes that lack older ones need a copy.
  if (!should_copy(bytes) && !force)
    pending_->trailing_entries =
        std::max(pending_->trailing_entries, static_cast<unsigned>(pending_->metadata.index - latest_.index));
  storage_.run_in_background(
      [this] {
        StateMachine::Snapshot& state = *pending_->source;
        pending_->write_result = pending_->makes_copy ? store_.write(state) : snapshot_in_place(state);
      },
      [this] { on_written(); });
}

void Snapshotter::on_written() {
  pending_->source.reset();
  if (closing_) return pending_.reset();
  if (!*pending_->write_result) {
    store_.on_snapshot_failed(pending_->write_result->error());
    return pending_.reset();
  }
  // One more entry than in memory: after a restart the first one cannot be sent, it only provides its term.
  const unsigned trailing_entries = pending_->trailing_entries + 1;
  storage_.save_snapshot(pending_->metadata, (**pending_->write_result).encode(), trailing_entries);
}

std::optional<Snapshotter::SnapshotResult> Snapshotter::finish(Result<> save_result) {
  const std::unique_ptr<PendingSnapshot> taken = std::move(pending_);
  if (closing_) return std::nullopt;
  CHECK(taken && taken->write_result && *taken->write_result);  // only a complete snapshot replaces entries of the log
  if (!save_result) {
    store_.on_snapshot_failed(save_result.error());
    return std::nullopt;
  }
  const SnapshotReference& reference = **taken->write_result;
  on_loaded(std::move(taken->metadata), reference);
  bytes_at_snapshot_ = taken->bytes_applied;
  store_.on_committed(reference);
  kLog.info(uses_live_state_file_ ? "truncated the log" : "took a snapshot",
            {{"index", latest_.index}, {"bytes", reference.size_bytes}});
  return SnapshotResult{.reference = reference,
                        .compact_index = latest_.index - std::min<Index>(taken->trailing_entries, latest_.index)};
}

// The number of latest entries in memory that fit into kMaxTrailingBytes.
unsigned Snapshotter::trailing_entry_count() const {
  unsigned count = 0;
  std::size_t bytes = 0;
  for (auto size = entry_sizes_.rbegin(); size != entry_sizes_.rend() && bytes + *size <= kMaxTrailingBytes; ++size) {
    bytes += *size;
    ++count;
  }
  return std::max(1u, count);  // 0 would remove the whole log
}

}  // namespace cc::consensus
