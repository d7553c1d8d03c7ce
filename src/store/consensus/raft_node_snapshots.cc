// RaftNode: connects SnapshotTaker and SnapshotReceiver with raft-rs. Only one of them writes a snapshot at a time.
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
constexpr auto kKeepEntriesForMembers = std::chrono::minutes(5);
// Up to here a node that joins a new cluster gets its entries, and needs no snapshot.
constexpr std::uint64_t kMaxBytesHeldAlone = 2u << 20;

}  // namespace

// --- snapshots of this node ---

bool RaftNode::take_snapshot() {
  if (writes_snapshot() || receiver_.busy()) return false;
  snapshots_.reset_delay();
  take_snapshot_if_due(true);
  return true;
}

void RaftNode::take_snapshot_if_due(bool requested) {
  if (writes_snapshot() || receiver_.busy() || broken_ || closing_ || lacks_state_) return;
  if (applied_.index < members_index_ || !taker_.is_due(applied_.index, members_, requested)) return;
  taker_.begin({.index = applied_.index, .term = applied_.term, .members = members_, .members_index = members_index_},
               requested);
}

bool RaftNode::member_is_behind(Index index) const {
  if (role() != Role::leader) return false;
  return std::ranges::any_of(members_.all, [&](const Member& one) {
    cc_member known{};
    const auto heard = heard_.find(one.id);
    if (heard == heard_.end() || clock_.now() - heard->second >= kKeepEntriesForMembers) return false;
    return cc_raft_member(raft_.get(), one.id, &known) && (known.snapshot || known.match < index);
  });
}

void RaftNode::snapshot_put(Result<> how) {
  if (receiver_.installing()) {
    if (closing_) return;
    const SnapshotReceiver::Installed snapshot = receiver_.finish();
    require(how ? installed(snapshot.point, snapshot.reference) : std::move(how));
    if (broken_) return;
    written(1);
    process_ready();
  } else if (const auto taken = taker_.end(std::move(how))) {
    compact(taken->reference, taken->until);
    owner_.snapshot_taken();
    process_ready();
  }
}

// Passes the newest snapshot to raft-rs. One without a file lists only this node. So raft-rs offers it to no member,
// and reports when a copy is needed.
void RaftNode::compact(const SnapshotReference& reference, Index until) {
  const SnapshotPoint& point = taker_.newest();
  Members itself;
  itself.all.push_back({.id = self_, .membership = Membership::voter});
  const std::string members = encode_for_raft(reference.in_place ? itself : point.members);
  const std::string offer =
      SnapshotMessage{.reference = reference, .members = point.members, .members_index = point.members_index}.encode();
  const cc_snapshot snapshot{
      .index = point.index, .term = point.term, .members = view_of(members), .data = view_of(offer)};
  require(cc_raft_compact(raft_.get(), &snapshot, until));
}

// A single node sends its log to no other node, so applied entries stay on disk only. A node that joins gets a
// snapshot.
void RaftNode::forget_entries_if_alone() {
  if (bytes_held_ < kMaxBytesHeldAlone || members_.all.size() != 1 || !runs() || writes_snapshot()) return;
  bytes_held_ = 0;
  require(cc_raft_forget_applied(raft_.get()));
  process_ready();
}

// --- snapshots from the leader ---

void RaftNode::receive_snapshot(MemberId from, std::string message) {
  if (!runs() || receiver_.busy()) return;  // the leader offers it again
  heard_[from] = clock_.now();
  cc_snapshot snapshot{};
  const auto offer = cc_message_snapshot(view_of(message), &snapshot) ? SnapshotMessage::decode(view_of(snapshot.data))
                                                                      : Result<SnapshotMessage>(not_understood());
  const NodeId node = owner_.node_of(from);
  if (!offer) {
    log.warn("a leader offers a snapshot that cannot be used", {{"node", node.text()}, {"reason", offer.error()}});
    return;
  }
  // raft-rs responds to the offer itself. The leader may not know which entries this node has.
  const bool has_it = lacks_state_ ? snapshot.index < status_.commit : snapshot.index <= status_.commit;
  if (has_it || offer->reference.is_empty()) {
    receiver_.begin_without_file({.from = from, .message = std::move(message)}, offer->reference);
    return hand_over_fetched();
  }
  const auto into = receiver_.begin_fetch({.from = from, .message = std::move(message)}, offer->reference);
  if (!into) {
    log.warn("cannot fetch a snapshot from the leader; this node stays behind",
             {{"node", node.text()}, {"reason", into.error()}});
    return;
  }
  const Member* leader = offer->members.find(from);
  if (const Member* newer = members_.find(from)) leader = newer;
  log.info("fetching a snapshot from the leader",
           {{"node", node.text()}, {"index", snapshot.index}, {"bytes", offer->reference.bytes}});
  owner_.fetch({.id = node, .address = leader == nullptr ? "" : leader->address}, offer->reference, *into);
}

// The file is here and verified before raft-rs learns of the snapshot, because it then discards the log at once.
// Passes the snapshot to raft-rs, which decides whether it is still needed, and then returns it as work to be written.
void RaftNode::hand_over_fetched() {
  if (!receiver_.busy() || writes_snapshot()) return;
  const auto offer = receiver_.take_verified();
  if (!offer) return;
  receive(offer->from, offer->message);
  if (std::ranges::none_of(unwritten_, [](const Ready& ready) { return ready->snapshot.index > 0; })) receiver_.drop();
}

void RaftNode::put_fetched(const cc_snapshot& snapshot) {
  if (writes_snapshot()) return;
  const auto offer = SnapshotMessage::decode(view_of(snapshot.data));
  if (!offer) return require(std::unexpected(offer.error()));
  require(receiver_.install({.index = snapshot.index,
                             .term = snapshot.term,
                             .members = offer->members,
                             .members_index = offer->members_index},
                            offer->reference));
}

Result<> RaftNode::installed(const SnapshotPoint& point, const SnapshotReference& reference) {
  if (!reference.is_empty()) {
    TRYV(owner_.restore(reference, true));
    snapshots_.done(reference);
  }
  CHECK(point.index >= applied_.index, point.index, applied_.index);
  taker_.installed(point, reference);
  lacks_state_ = false;
  applied_ = {.index = point.index, .term = point.term};
  on_disk_ = point.index;
  changes_.clear();
  members_ = point.members;
  members_index_ = point.members_index;
  return {};
}

}  // namespace cc::consensus
