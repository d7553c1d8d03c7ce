// The cluster's member list, as stored in a log entry.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "store/consensus/log.h"

namespace cc::consensus {

// Derives an ID from `seed` for an added or restored node whose data directory is not known yet. The directory's ID
// replaces it when the node first connects.
MemberId make_placeholder_member_id(std::uint64_t seed);
bool is_placeholder_member_id(MemberId id);

struct Member {
  MemberId member_id = 0;
  std::string address;
  MemberType type = MemberType::voter;
  NodeId node_id;
  std::string site{};  // The site that the node last reported to a leader.
  friend bool operator==(const Member&, const Member&) = default;
};

struct MemberList {
  std::vector<Member> items;

  // Both return null if there is no such member.
  const Member* find(MemberId id) const;
  const Member* find_by_node_id(const NodeId& node) const;
  bool is_voter(MemberId id) const;
  std::size_t voter_count() const;
  std::size_t quorum_size() const { return voter_count() / 2 + 1; }
  bool empty() const { return items.empty(); }
  friend bool operator==(const MemberList&, const MemberList&) = default;

  // Returns a copy with `change` applied. `new_member_id` is the member ID for an added node. An impossible change
  // fails with `invalid_argument`, `not_found` or `already_exists`.
  Result<MemberList> with_change(const MembershipChange& change, MemberId new_member_id) const;
  // Returns a copy for a node that came back with a new data directory. A voter loses its vote until it has caught up.
  // Fails with `invalid_argument` if no voter would remain, or if `id` is 0 or in use.
  Result<MemberList> with_new_member_id(const NodeId& node, MemberId id) const;

  // The result is padded to a multiple of eight bytes, as log entries require.
  std::string encode() const;
  // Fails with `corruption` if `bytes` is malformed.
  static Result<MemberList> decode(std::string_view bytes);
};

}  // namespace cc::consensus
