// The list of members, as in one entry of the log.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "store/consensus/log.h"

namespace cc::consensus {

// The id of a node whose data directory is not known yet, because it was added or the group was restored. The id of its
// directory replaces it at the first connection. The same for the same `seed`.
MemberId make_placeholder_member_id(std::uint64_t seed);
bool is_placeholder_member_id(MemberId id);

struct Member {
  MemberId id = 0;
  std::string address;
  MemberType type = MemberType::voter;
  NodeId node_id;
  std::string site{};  // as the node has last reported it to a leader
  friend bool operator==(const Member&, const Member&) = default;
};

struct MemberList {
  std::vector<Member> items;

  const Member* find(MemberId id) const;
  const Member* find_by_node_id(const NodeId& node) const;
  bool is_voter(MemberId id) const;
  std::size_t voter_count() const;
  std::size_t quorum_size() const { return voter_count() / 2 + 1; }
  bool empty() const { return items.empty(); }
  friend bool operator==(const MemberList&, const MemberList&) = default;

  // The list after a change. `id`: that of the data directory of an added node. Errors for impossible changes:
  // invalid_argument, not_found, already_exists.
  Result<MemberList> with_change(const MembershipChange& change, MemberId id) const;
  // The list after a node came back with a new data directory: it becomes a voter again when it has caught up.
  // invalid_argument if no voter would be left, or if the id is 0 or in use.
  Result<MemberList> with_new_member_id(const NodeId& node, MemberId id) const;

  // A multiple of eight bytes, so that it can be an entry of the log.
  std::string encode() const;
  // corruption when it is not what encode() made.
  static Result<MemberList> decode(std::string_view bytes);
};

}  // namespace cc::consensus
