// RaftNode: connects Snapshotter and SnapshotReceiver with raft-rs. Only one of them writes a snapshot at a time.
#include <algorithm>
#include <utility>

#include "base/check.h"
#include "store/consensus/logger.h"
#include "store/consensus/messages.h"
#include "store/consensus/raft_entry.h"
#include "store/consensus/raft_node.h"
#include "store/consensus/snapshot/snapshot_message.h"

namespace cc::consensus {
namespace {

// A disconnected node gets the missing entries, not a copy of a large state, if it returns within this time.
constexpr auto kLaggingMemberGracePeriod = std::chrono::minutes(5);
// Up to here a node that joins a new cluster gets its entries, and needs no snapshot.
constexpr std::uint64_t kMaxSingleNodeCacheBytes = 2u << 20;

}  // namespace

// --- snapshots of this node ---

bool RaftNode::try_start_snapshot() {
  if (is_writing_snapshot() || snapshot_receiver_.is_busy()) return false;
  snapshots_.reset_backoff();
  take_snapshot_if_due(true);
  return true;
}

void RaftNode::take_snapshot_if_due(bool force) {
  if (is_writing_snapshot() || snapshot_receiver_.is_busy() || failure_ || closing_ || missing_state_) return;
  if (applied_.index < membership_log_index_ || !snapshotter_.is_due(applied_.index, members_, force)) return;
  snapshotter_.start({.index = applied_.index,
                      .term = applied_.term,
                      .members = members_,
                      .membership_log_index = membership_log_index_},
                     force);
}

bool RaftNode::has_member_behind(Index index) const {
  if (role() != Role::leader) return false;
  return std::ranges::any_of(members_.items, [&](const Member& member) {
    cc_progress progress{};
    const auto contact = last_contacts_.find(member.member_id);
    if (contact == last_contacts_.end() || clock_.now() - contact->second >= kLaggingMemberGracePeriod) return false;
    return cc_raft_progress(raft_.get(), member.member_id, &progress) && (progress.snapshot || progress.match < index);
  });
}

void RaftNode::on_snapshot_saved(Result<> result) {
  if (snapshot_receiver_.is_installing()) {
    if (closing_) return;
    const SnapshotReceiver::InstalledSnapshot snapshot = snapshot_receiver_.finish_install();
    fail_on_error(result ? on_snapshot_installed(snapshot.metadata, snapshot.reference) : std::move(result));
    if (failure_) return;
    advance_persisted(1);
    process_ready();
  } else if (const auto taken = snapshotter_.finish(std::move(result))) {
    compact(taken->reference, taken->compact_index);
    delegate_.on_snapshot_taken();
    process_ready();
  }
}

// Passes the latest snapshot to raft-rs. One without a file lists only this node. So raft-rs offers it to no member,
// and reports when a copy is needed.
void RaftNode::compact(const SnapshotReference& reference, Index compact_index) {
  const SnapshotMetadata& metadata = snapshotter_.latest();
  MemberList self_only;
  self_only.items.push_back({.member_id = self_, .type = MemberType::voter});
  const std::string members = encode_conf_state(reference.uses_live_state_file ? self_only : metadata.members);
  const std::string offer =
      SnapshotMessage{
          .reference = reference, .members = metadata.members, .membership_log_index = metadata.membership_log_index}
          .encode();
  const cc_snapshot snapshot{
      .index = metadata.index, .term = metadata.term, .members = to_ffi_bytes(members), .data = to_ffi_bytes(offer)};
  fail_on_error(cc_raft_compact(raft_.get(), &snapshot, compact_index));
}

// A single node sends its log to no other node, so applied entries stay on disk only. A node that joins gets a
// snapshot.
void RaftNode::evict_entries_if_single_node() {
  if (cached_entry_bytes_ < kMaxSingleNodeCacheBytes || members_.items.size() != 1 || !is_running() ||
      is_writing_snapshot())
    return;
  cached_entry_bytes_ = 0;
  fail_on_error(cc_raft_evict_applied(raft_.get()));
  process_ready();
}

// --- snapshots from the leader ---

void RaftNode::handle_snapshot_offer(MemberId from, std::string message) {
  if (!is_running() || snapshot_receiver_.is_busy()) return;  // the leader offers it again
  last_contacts_[from] = clock_.now();
  cc_snapshot snapshot{};
  const auto offer = cc_message_snapshot(to_ffi_bytes(message), &snapshot)
                         ? SnapshotMessage::decode(to_string_view(snapshot.data))
                         : Result<SnapshotMessage>(unknown_message_error());
  const NodeId node = delegate_.find_node_id(from);
  if (!offer) {
    kLog.warn("a leader offers a snapshot that cannot be used", {{"node", node.text()}, {"reason", offer.error()}});
    return;
  }
  // raft-rs responds to the offer itself. The leader may not know which entries this node has.
  const bool is_redundant = missing_state_ ? snapshot.index < status_.commit : snapshot.index <= status_.commit;
  if (is_redundant || offer->reference.is_empty()) {
    snapshot_receiver_.accept_metadata_only_offer({.sender = from, .raft_message = std::move(message)},
                                                  offer->reference);
    return step_fetched_snapshot();
  }
  const auto destination =
      snapshot_receiver_.start_fetch({.sender = from, .raft_message = std::move(message)}, offer->reference);
  if (!destination) {
    kLog.warn("cannot fetch a snapshot from the leader; this node stays behind",
              {{"node", node.text()}, {"reason", destination.error()}});
    return;
  }
  const Member* leader = offer->members.find(from);
  if (const Member* newer = members_.find(from)) leader = newer;
  kLog.info("fetching a snapshot from the leader",
            {{"node", node.text()}, {"index", snapshot.index}, {"bytes", offer->reference.size_bytes}});
  delegate_.fetch_snapshot({.id = node, .address = leader == nullptr ? "" : leader->address}, offer->reference,
                           *destination);
}

// Passes the snapshot to raft-rs, which returns it in a Ready if it is still needed. The file must be fetched and
// verified first, because raft-rs discards its log as soon as it accepts a snapshot.
void RaftNode::step_fetched_snapshot() {
  if (!snapshot_receiver_.is_busy() || is_writing_snapshot()) return;
  const auto offer = snapshot_receiver_.take_verified_offer();
  if (!offer) return;
  step(offer->sender, offer->raft_message);
  if (std::ranges::none_of(unpersisted_readies_, [](const ReadyPtr& ready) { return ready->snapshot.index > 0; }))
    snapshot_receiver_.abort_transfer();
}

void RaftNode::install_fetched_snapshot(const cc_snapshot& snapshot) {
  if (is_writing_snapshot()) return;
  const auto offer = SnapshotMessage::decode(to_string_view(snapshot.data));
  if (!offer) return fail_on_error(std::unexpected(offer.error()));
  fail_on_error(snapshot_receiver_.install({.index = snapshot.index,
                                            .term = snapshot.term,
                                            .members = offer->members,
                                            .membership_log_index = offer->membership_log_index},
                                           offer->reference));
}

Result<> RaftNode::on_snapshot_installed(const SnapshotMetadata& metadata, const SnapshotReference& reference) {
  if (!reference.is_empty()) {
    TRYV(delegate_.restore(reference, true));
    snapshots_.on_committed(reference);
  }
  CHECK(metadata.index >= applied_.index, metadata.index, applied_.index);
  snapshotter_.on_installed(metadata, reference);
  missing_state_ = false;
  applied_ = {.index = metadata.index, .term = metadata.term};
  last_stored_index_ = metadata.index;
  unapplied_changes_.clear();
  members_ = metadata.members;
  membership_log_index_ = metadata.membership_log_index;
  return {};
}

}  // namespace cc::consensus
