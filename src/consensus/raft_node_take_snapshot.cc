// RaftNode: snapshots of this node's state machine, and truncating the log.
#include <algorithm>
#include <utility>

#include "base/clock.h"
#include "consensus/logger.h"
#include "consensus/raft_entry.h"
#include "consensus/raft_node.h"
#include "consensus/snapshot/snapshot_message.h"

namespace cc::consensus {
namespace {

constexpr std::uint64_t kMostBytesKept = 8u << 20;  // entries in memory that a snapshot also contains
constexpr std::uint64_t kRarelyAtMost = 4;          // maximum factor between snapshots of a large state
constexpr std::uint64_t kTimesApart = 8;            // each node delays its snapshots by this part of the interval
// A disconnected node gets the missing entries, not a copy of a large state, if it returns within this time …
constexpr auto kKeepEntriesForMembers = std::chrono::minutes(5);
constexpr std::uint64_t kMostKeptForMembers = 8;  // … and within so many times snapshot_after_bytes

}  // namespace

// The cost of a copy grows with the state: larger states are copied less often, and above Options::copied_state only
// when a member needs a copy. The nodes take their snapshots at different times.
std::uint64_t RaftNode::bytes_between_snapshots() const {
  const std::uint64_t least = options_.snapshot_after_bytes;
  const std::uint64_t bytes =
      is_copied(snapshot_size_) ? std::clamp(snapshot_size_, least, kRarelyAtMost * least) : least;
  const auto place =
      std::ranges::count_if(members_.all, [&](const Member& one) { return one.node < options_.node_id; });
  return bytes + bytes * static_cast<std::uint64_t>(place) / kTimesApart;
}

// Whether to copy the state for a member whose missing entries are no longer in the log. The copy must have everything
// that was in the log when it was requested, so this waits until that is committed. The wait is limited, because the
// commit may need that member.
bool RaftNode::copy_is_due() const {
  if (!copy_wanted_) return false;
  return applied_.index >= copy_wanted_->from || mono_now() - copy_wanted_->since >= options_.election_timeout;
}

// Keeps entries for a member that installs a copy or was disconnected, if they are not too many: without them it would
// need another copy.
bool RaftNode::others_need_entries() const {
  const std::uint64_t most = kMostKeptForMembers * options_.snapshot_after_bytes;
  if (role() != Role::leader || bytes_applied_ - bytes_at_snapshot_ >= most) return false;
  return std::ranges::any_of(members_.all, [&](const Member& one) {
    cc_member known{};
    const auto heard = heard_.find(one.id);
    if (heard == heard_.end() || mono_now() - heard->second >= kKeepEntriesForMembers) return false;
    return cc_raft_member(raft_.get(), one.id, &known) && (known.snapshot || known.match < snapshot_.index);
  });
}

bool RaftNode::snapshot_is_due() const {
  if (local_snapshot_ || remote_snapshot_ || broken_ || closing_ || lacks_state_ || storage_->putting()) return false;
  const Index entries = applied_.index - snapshot_.index;
  if (applied_.index < members_index_) return false;
  if (copy_is_due()) return entries > 0 || in_place_;
  if (entries == 0) return false;
  if (snapshot_wanted_) return true;
  const unsigned most = options_.snapshot_after_entries;
  const bool due = (most != 0 && entries >= most) || bytes_applied_ - bytes_at_snapshot_ >= bytes_between_snapshots();
  return due && (is_copied(snapshot_size_) || !others_need_entries());
}

bool RaftNode::take_snapshot() {
  if (local_snapshot_ || remote_snapshot_ || storage_->putting()) return false;
  snapshots_.reset_delay();
  snapshot_wanted_ = true;
  if (snapshot_is_due()) begin_snapshot();
  snapshot_wanted_ = false;
  return true;
}

void RaftNode::begin_snapshot() {
  const bool for_a_member = copy_is_due();
  const auto copies = [&](std::uint64_t bytes) { return for_a_member || is_copied(bytes); };
  if (!snapshots_.may_begin(copies(snapshot_size_) ? snapshot_size_ : 0)) return;
  auto source = owner_.begin_snapshot();
  if (!source) return snapshots_.failed(source.error());
  const std::uint64_t bytes = (*source)->bytes();
  if (!snapshots_.may_begin(copies(bytes) ? bytes : 0)) return;
  local_snapshot_ = std::make_unique<LocalSnapshot>();
  local_snapshot_->source = *std::move(source);
  local_snapshot_->point = {
      .index = applied_.index, .term = applied_.term, .members = members_, .members_index = members_index_};
  local_snapshot_->bytes_applied = bytes_applied_;
  local_snapshot_->copies = copies(bytes);
  local_snapshot_->keep = entries_worth_keeping();
  // Keeps the entries after the previous snapshot: nodes that lack older ones need a copy.
  if (!is_copied(bytes) && !snapshot_wanted_)
    local_snapshot_->keep = std::max(local_snapshot_->keep, static_cast<unsigned>(applied_.index - snapshot_.index));
  storage_->run(
      [this] {
        StateMachine::Snapshot& source = *local_snapshot_->source;
        local_snapshot_->written =
            local_snapshot_->copies ? snapshots_.write(source) : SnapshotFiles::leave_in_place(source);
      },
      [this] { snapshot_written(); });
}

void RaftNode::snapshot_written() {
  local_snapshot_->source.reset();
  if (closing_) return local_snapshot_.reset();
  if (!*local_snapshot_->written) return end_snapshot(std::unexpected(local_snapshot_->written->error()));
  // One more entry than in memory: after a restart the first one cannot be sent, it only provides its term.
  const unsigned keep = local_snapshot_->keep + 1;
  storage_->put_snapshot(local_snapshot_->point, (**local_snapshot_->written).encode(), keep);
}

void RaftNode::snapshot_put(Result<> how) {
  if (remote_snapshot_ && remote_snapshot_->point) {
    if (closing_) return;
    require(how ? installed() : std::move(how));
    remote_snapshot_.reset();
    if (broken_) return;
    written(1);
    return process_ready();
  }
  end_snapshot(std::move(how));
}

void RaftNode::end_snapshot(Result<> how) {
  const std::unique_ptr<LocalSnapshot> taken = std::move(local_snapshot_);
  if (closing_) return;
  if (!how) return snapshots_.failed(how.error());
  const SnapshotReference& reference = **taken->written;
  snapshot_ = taken->point;
  in_place_ = reference.in_place;
  compact(snapshot_, reference, snapshot_.index - std::min<Index>(taken->keep, snapshot_.index));
  snapshots_.done(reference);
  bytes_at_snapshot_ = taken->bytes_applied;
  snapshot_size_ = reference.bytes;
  owner_.snapshot_taken();
  log.info(in_place_ ? "truncated the log" : "took a snapshot",
           {{"index", snapshot_.index}, {"bytes", reference.bytes}});
  process_ready();
}

// A snapshot without a file lists only this node. So raft-rs offers it to no member, and reports when a copy is needed.
void RaftNode::compact(const SnapshotPoint& point, const SnapshotReference& reference, Index until) {
  Members itself;
  itself.all.push_back({.id = folder_.member(), .membership = Membership::voter});
  const std::string members = encode_for_raft(reference.in_place ? itself : point.members);
  const std::string offer =
      SnapshotMessage{.reference = reference, .members = point.members, .members_index = point.members_index}.encode();
  const cc_snapshot snapshot{
      .index = point.index, .term = point.term, .members = view_of(members), .data = view_of(offer)};
  require(cc_raft_compact(raft_.get(), &snapshot, until));
}

// The number of newest entries in memory that fit into kMostBytesKept.
unsigned RaftNode::entries_worth_keeping() const {
  unsigned count = 0;
  std::size_t bytes = 0;
  for (auto size = sizes_.rbegin(); size != sizes_.rend() && bytes + *size <= kMostBytesKept; ++size) {
    bytes += *size;
    ++count;
  }
  return std::max(1u, count);  // 0 would remove the whole log
}

}  // namespace cc::consensus
