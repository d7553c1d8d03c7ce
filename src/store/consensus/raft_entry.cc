#include "store/consensus/raft_entry.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "store/consensus/storage/entry_frame.h"

namespace cc::consensus {
namespace {

constexpr std::string_view kBarrier{"\0\0\0\0\0\0\0\0", 8};

std::string take(cc_bytes bytes) {
  std::string copy(view_of(bytes));
  cc_bytes_free(bytes);
  return copy;
}

// The reverse of to_disk(). The result refers to the bytes of `entry`.
Result<cc_entry> from_disk(const Entry& entry, Index index) {
  cc_entry out{.index = index, .term = entry.term, .kind = CC_COMMAND, .data = {}, .members = {}};
  if (entry.kind == EntryKind::barrier) return out;
  out.data = view_of(entry.bytes);
  if (frame_of(entry.bytes) == Frame::change) {
    TRY(const std::string_view change, unframe(entry.bytes));
    out.kind = CC_MEMBERS;
    out.data = view_of(change);
  }
  return out;
}

}  // namespace

Entry to_disk(const cc_entry& entry) {
  const std::string_view data = view_of(entry.data);
  if (entry.kind == CC_MEMBERS) {
    Entry framed = entry_of(data, Frame::change);
    framed.term = entry.term;
    return framed;
  }
  if (data.empty()) return {.term = entry.term, .kind = EntryKind::barrier, .bytes = kBarrier, .owner = nullptr};
  return {.term = entry.term, .kind = EntryKind::command, .bytes = data, .owner = nullptr};
}

Result<std::optional<Members>> members_after(const Entry& entry) {
  if (entry.kind == EntryKind::barrier) return std::nullopt;
  std::string list;
  if (entry.kind == EntryKind::members) {
    list = entry.bytes;
  } else {
    TRY(const std::string_view content, unframe(entry.bytes));
    const std::optional<Frame> frame = frame_of(entry.bytes);
    if (frame == Frame::command) return std::nullopt;
    list = frame == Frame::change ? take(cc_change_context(view_of(content))) : std::string(content);
  }
  TRY(Members members, Members::decode(list));
  return members;
}

std::string encode_for_raft(const Members& members) {
  std::vector<MemberId> voters;
  std::vector<MemberId> learners;
  for (const Member& member : members.all)
    (member.membership == Membership::voter ? voters : learners).push_back(member.id);
  return take(cc_members(voters.data(), voters.size(), learners.data(), learners.size()));
}

std::vector<cc_change> difference(const Members& from, const Members& to) {
  std::vector<cc_change> changes;
  for (const Member& member : from.all) {
    if (to.find(member.id) == nullptr) changes.push_back({.kind = CC_REMOVE, .id = member.id});
  }
  for (const Member& member : to.all) {
    const bool votes = member.membership == Membership::voter;
    const Member* const before = from.find(member.id);
    if (before != nullptr && (before->membership == Membership::voter) == votes) continue;
    changes.push_back({.kind = votes ? CC_ADD_VOTER : CC_ADD_LEARNER, .id = member.id});
  }
  return changes;
}

Result<RestartPoint> restart_point(const LogStorage::Stored& log, MemberId self, Index committed) {
  RestartPoint out{
      .term = log.snapshot.term, .members = log.snapshot.members, .members_index = log.snapshot.members_index};
  const Index last = log.entries.empty() ? log.snapshot.index : log.first + log.entries.size() - 1;
  std::vector<std::pair<Index, Members>> lists{{log.snapshot.members_index, log.snapshot.members}};
  for (Index index = log.first; const Entry& entry : log.entries) {
    if (entry.kind == EntryKind::members) {
      // Committed, but not a change that raft-rs knows. Nodes that lack this entry get a snapshot.
      out.entries.clear();
      committed = std::max(committed, index);
    } else {
      TRY(const cc_entry converted, from_disk(entry, index));
      out.entries.push_back(converted);
    }
    TRY(auto members, members_after(entry));
    if (members && index > lists.back().first) lists.emplace_back(index, *std::move(members));
    ++index;
  }
  const Members& newest = lists.back().second;
  if (newest.voters() == 1 && newest.votes(self)) committed = last;
  out.committed = std::clamp(committed, log.snapshot.index, std::max(last, log.snapshot.index));
  if (out.committed > log.snapshot.index) out.term = log.entries[out.committed - log.first].term;
  for (auto& [index, members] : lists) {
    if (index > out.committed) break;
    out.members = std::move(members);
    out.members_index = index;
  }
  return out;
}

}  // namespace cc::consensus
