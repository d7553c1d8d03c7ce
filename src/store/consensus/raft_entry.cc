#include "store/consensus/raft_entry.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "store/consensus/storage/entry_frame.h"

namespace cc::consensus {
namespace {

constexpr std::string_view kBarrier{"\0\0\0\0\0\0\0\0", 8};

std::string take_cc_bytes(cc_bytes bytes) {
  std::string copy(to_string_view(bytes));
  cc_bytes_free(bytes);
  return copy;
}

// The reverse of to_disk_entry(). The result refers to the bytes of `entry`.
Result<cc_entry> from_disk_entry(const Entry& entry, Index index) {
  cc_entry out{.index = index, .term = entry.term, .kind = CC_COMMAND, .data = {}, .members = {}};
  if (entry.kind == EntryKind::barrier) return out;
  out.data = to_ffi_bytes(entry.bytes);
  if (parse_frame_type(entry.bytes) == FrameType::conf_change) {
    TRY(const std::string_view change, parse_frame_payload(entry.bytes));
    out.kind = CC_MEMBERS;
    out.data = to_ffi_bytes(change);
  }
  return out;
}

}  // namespace

Entry to_disk_entry(const cc_entry& entry) {
  const std::string_view data = to_string_view(entry.data);
  if (entry.kind == CC_MEMBERS) {
    Entry framed = make_framed_entry(data, FrameType::conf_change);
    framed.term = entry.term;
    return framed;
  }
  if (data.empty()) return {.term = entry.term, .kind = EntryKind::barrier, .bytes = kBarrier, .bytes_owner = nullptr};
  return {.term = entry.term, .kind = EntryKind::command, .bytes = data, .bytes_owner = nullptr};
}

Result<std::optional<MemberList>> decode_membership_entry(const Entry& entry) {
  if (entry.kind == EntryKind::barrier) return std::nullopt;
  std::string list;
  if (entry.kind == EntryKind::membership) {
    list = entry.bytes;
  } else {
    TRY(const std::string_view content, parse_frame_payload(entry.bytes));
    const std::optional<FrameType> frame = parse_frame_type(entry.bytes);
    if (frame == FrameType::command) return std::nullopt;
    list = frame == FrameType::conf_change ? take_cc_bytes(cc_conf_change_context(to_ffi_bytes(content)))
                                           : std::string(content);
  }
  TRY(MemberList members, MemberList::decode(list));
  return members;
}

std::string encode_conf_state(const MemberList& members) {
  std::vector<MemberId> voters;
  std::vector<MemberId> learners;
  for (const Member& member : members.items)
    (member.type == MemberType::voter ? voters : learners).push_back(member.member_id);
  return take_cc_bytes(cc_encode_members(voters.data(), voters.size(), learners.data(), learners.size()));
}

std::vector<cc_conf_change> diff_members(const MemberList& from, const MemberList& to) {
  std::vector<cc_conf_change> changes;
  for (const Member& member : from.items) {
    if (to.find(member.member_id) == nullptr) changes.push_back({.kind = CC_REMOVE, .id = member.member_id});
  }
  for (const Member& member : to.items) {
    const bool is_voter = member.type == MemberType::voter;
    const Member* const before = from.find(member.member_id);
    if (before != nullptr && (before->type == MemberType::voter) == is_voter) continue;
    changes.push_back({.kind = is_voter ? CC_ADD_VOTER : CC_ADD_LEARNER, .id = member.member_id});
  }
  return changes;
}

Result<InitialRaftState> compute_initial_state(const LogStorage::PersistentState& persistent_state, MemberId self,
                                               Index commit_index) {
  InitialRaftState out{.term = persistent_state.snapshot.term,
                       .members = persistent_state.snapshot.members,
                       .membership_log_index = persistent_state.snapshot.membership_log_index};
  const Index last = persistent_state.entries.empty()
                         ? persistent_state.snapshot.index
                         : persistent_state.first_index + persistent_state.entries.size() - 1;
  std::vector<std::pair<Index, MemberList>> lists{
      {persistent_state.snapshot.membership_log_index, persistent_state.snapshot.members}};
  for (Index index = persistent_state.first_index; const Entry& entry : persistent_state.entries) {
    if (entry.kind == EntryKind::membership) {
      // Committed, but not a change that raft-rs knows. Nodes that lack this entry get a snapshot.
      out.entries.clear();
      commit_index = std::max(commit_index, index);
    } else {
      TRY(const cc_entry converted, from_disk_entry(entry, index));
      out.entries.push_back(converted);
    }
    TRY(auto members, decode_membership_entry(entry));
    if (members && index > lists.back().first) lists.emplace_back(index, *std::move(members));
    ++index;
  }
  const MemberList& latest = lists.back().second;
  if (latest.voter_count() == 1 && latest.is_voter(self)) commit_index = last;
  out.commit_index =
      std::clamp(commit_index, persistent_state.snapshot.index, std::max(last, persistent_state.snapshot.index));
  if (out.commit_index > persistent_state.snapshot.index)
    out.term = persistent_state.entries[out.commit_index - persistent_state.first_index].term;
  for (auto& [index, members] : lists) {
    if (index > out.commit_index) break;
    out.members = std::move(members);
    out.membership_log_index = index;
  }
  return out;
}

}  // namespace cc::consensus
