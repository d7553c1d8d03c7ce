// RaftNode: snapshots from the leader, for a node whose log or state is too old.
#include <algorithm>
#include <utility>

#include "base/clock.h"
#include "consensus/logger.h"
#include "consensus/messages.h"
#include "consensus/raft_entry.h"
#include "consensus/raft_node.h"
#include "consensus/snapshot/snapshot_message.h"

namespace cc::consensus {
namespace {

void remove_quietly(const Path& file) {
  std::error_code ignored;
  if (!file.empty()) std::filesystem::remove(file, ignored);
}

}  // namespace

void RaftNode::receive_snapshot(MemberId from, std::string message) {
  if (!runs() || remote_snapshot_) return;  // the leader offers it again
  heard_[from] = mono_now();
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
    remote_snapshot_ = RemoteSnapshot{.from = from, .message = std::move(message), .reference = offer->reference};
    remote_snapshot_->sound = true;
    return hand_over_fetched();
  }
  if (const auto room = snapshots_.check_free_space(offer->reference.bytes); !room) {
    log.warn("cannot fetch a snapshot from the leader; this node stays behind",
             {{"node", node.text()}, {"reason", room.error()}});
    return;
  }
  const Member* leader = offer->members.find(from);
  if (const Member* newer = members_.find(from)) leader = newer;
  log.info("fetching a snapshot from the leader",
           {{"node", node.text()}, {"index", snapshot.index}, {"bytes", offer->reference.bytes}});
  remote_snapshot_ = RemoteSnapshot{
      .from = from, .message = std::move(message), .reference = offer->reference, .beside = snapshots_.file_to_fetch()};
  owner_.fetch({.id = node, .address = leader == nullptr ? "" : leader->address}, remote_snapshot_->reference,
               remote_snapshot_->beside);
}

void RaftNode::fetched(const Path& into, Result<> how) {
  if (closing_ || !remote_snapshot_ || remote_snapshot_->beside != into)
    return remove_quietly(into);  // not needed any more
  if (!how) {
    log.warn("fetching a snapshot failed; the leader will offer it again", {{"reason", how.error()}});
    remote_snapshot_.reset();
    return;
  }
  storage_->run(
      [this] { remote_snapshot_->verdict = snapshots_.verify(remote_snapshot_->beside, remote_snapshot_->reference); },
      [this] { fetched_and_verified(); });
}

void RaftNode::fetched_and_verified() {
  if (closing_) return;
  remote_snapshot_->sound = remote_snapshot_->verdict.has_value();
  if (remote_snapshot_->sound) return;
  log.error("the fetched snapshot is damaged; it will be fetched again",
            {{"reason", remote_snapshot_->verdict.error()}});
  remove_quietly(remote_snapshot_->beside);
  remote_snapshot_.reset();
}

// Passes the snapshot to raft-rs, which decides whether it is still needed, and then returns it as work to be written.
void RaftNode::hand_over_fetched() {
  if (!remote_snapshot_ || !remote_snapshot_->sound || remote_snapshot_->point || local_snapshot_ ||
      storage_->putting())
    return;
  const std::string message = std::exchange(remote_snapshot_->message, {});
  if (message.empty()) return;  // the snapshot is waiting for the disk
  receive(remote_snapshot_->from, message);
  const bool wanted = std::ranges::any_of(unwritten_, [](const Ready& ready) { return ready->snapshot.index > 0; });
  if (wanted || !remote_snapshot_) return;
  remove_quietly(remote_snapshot_->beside);
  remote_snapshot_.reset();
}

void RaftNode::put_fetched(const cc_snapshot& snapshot) {
  if (local_snapshot_ || storage_->putting()) return;
  const auto offer = SnapshotMessage::decode(view_of(snapshot.data));
  if (!offer || !remote_snapshot_ || remote_snapshot_->reference.applied.index != offer->reference.applied.index)
    return require(fail(Code::internal, "raft-rs wants a snapshot that was not fetched"));
  remote_snapshot_->point = {
      .index = snapshot.index, .term = snapshot.term, .members = offer->members, .members_index = offer->members_index};
  if (!remote_snapshot_->beside.empty())
    require(move_file(remote_snapshot_->beside, snapshots_.file(remote_snapshot_->reference)));
  if (!broken_) storage_->put_snapshot(*remote_snapshot_->point, remote_snapshot_->reference.encode(), 0);
}

Result<> RaftNode::installed() {
  const SnapshotReference& reference = remote_snapshot_->reference;
  if (!reference.is_empty()) {
    TRYV(owner_.restore(reference, true));
    snapshots_.done(reference);
    snapshot_size_ = reference.bytes;
    bytes_at_snapshot_ = bytes_applied_;
  }
  lacks_state_ = in_place_ = false;
  snapshot_ = *remote_snapshot_->point;
  applied_ = {.index = snapshot_.index, .term = snapshot_.term};
  on_disk_ = snapshot_.index;
  changes_.clear();
  sizes_.clear();
  members_ = snapshot_.members;
  members_index_ = snapshot_.members_index;
  return {};
}

}  // namespace cc::consensus
