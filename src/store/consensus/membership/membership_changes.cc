// RaftNode: changes of the members and of the leader.
#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/check.h"
#include "base/crypto/crypto.h"
#include "store/consensus/membership/errors.h"
#include "store/consensus/raft_entry.h"
#include "store/consensus/raft_node.h"
#include "store/consensus/storage/entry_frame.h"

namespace cc::consensus {

Result<Index> RaftNode::propose_membership_change(const MembershipChange& change) {
  if ((change.kind == MembershipChange::Kind::add_voter || change.kind == MembershipChange::Kind::promote) &&
      !delegate_.can_vote(change.node_id))
    return fail(errors::CertificateOfObserverCannotVote{.node = change.node_id.text()});
  MemberId id = delegate_.find_member_id(change.node_id);
  if (id == 0) id = make_placeholder_member_id(hash64(fmt::format("{} {}", last_index(), change.node_id)));
  TRY(const MemberList next, members_.with_change(change, id));
  const auto can_serve = [this](const Member& member) {
    return member.type == MemberType::voter && has_state(member.member_id);
  };
  if (std::ranges::any_of(members_.items, can_serve) && std::ranges::none_of(next.items, can_serve)) {
    return fail(errors::OnlyVoterWithState{.node = change.node_id.text()});
  }
  return propose_members(next);
}

Result<> RaftNode::replace_member_id(const NodeId& node, MemberId new_id) {
  TRY(const MemberList next, members_.with_new_member_id(node, new_id));
  const bool self_is_voter = members_.is_voter(self_);
  if (self_is_voter && members_.voter_count() == 2 && next.voter_count() == 1) return continue_as_sole_voter(next);
  TRYV(propose_members(next));
  return {};
}

Result<Index> RaftNode::propose_site_change(const NodeId& node, const std::string& site) {
  CHECK(members_.find_by_node_id(node) != nullptr, node.text());
  MemberList next = members_;
  std::ranges::find(next.items, node, &Member::node_id)->site = site;
  return propose_members(next);
}

// raft-rs changes one member at a time: the removal first, then reconcile_voters() makes the other change.
Result<Index> RaftNode::propose_members(const MemberList& new_members) {
  if (role() != Role::leader || has_pending_membership_change()) {
    return fail(errors::MembershipChangeInProgress{});
  }
  const std::vector<cc_conf_change> changes = diff_members(members_, new_members);
  const std::string list = new_members.encode();
  Index index = 0;
  if (changes.empty()) {
    const Entry entry = make_framed_entry(list, FrameType::member_metadata);
    const cc_bytes data = to_ffi_bytes(entry.bytes);
    index = cc_raft_propose(raft_.get(), &data, 1);
  } else {
    index = cc_raft_propose_conf_change(raft_.get(), changes.data(), 1, to_ffi_bytes(list));
  }
  if (index == 0) return fail(errors::MembershipChangeNotPossibleNow{});
  pending_change_index_ = index;
  process_ready();
  return index;
}

// One of two voters has lost its data directory. Continuing alone is safe because a majority of two is both, so this
// node has every committed entry. raft-rs would wait for that majority forever, so `new_members` is written directly,
// as in Log::force_new_cluster(), and the log is reopened.
//
// The exception is an uncommitted membership change in our log. The other node may have known it to be committed, and
// continued with other voters. So that change is applied first.
Result<> RaftNode::continue_as_sole_voter(const MemberList& new_members) {
  if (persisting_count_ > 0 || !unpersisted_readies_.empty() || storage_.is_appending() ||
      storage_.is_saving_snapshot())
    return fail(errors::RaftLogBeingWritten{});
  if (!unapplied_changes_.empty()) {
    TRYV(storage_.save_commit_index(*unapplied_changes_.begin()));
    const Error error = errors::OtherVoterLostDataDuringChange{};
    fail_on_error(std::unexpected(error));
    return std::unexpected(error);
  }
  const Term term = status_.term + 1;  // No other node can lead in this term: it would need our vote.
  TRYV(storage_.save_vote(term, self_));
  const auto list = std::make_shared<const std::string>(new_members.encode());
  error_after_write_ = Error(errors::OtherVoterLostData{});
  append_to_disk({{.term = term, .kind = EntryKind::membership, .bytes = *list, .bytes_owner = list}});
  return {};
}

std::vector<NodeId> RaftNode::leadership_transfer_candidates() const {
  std::vector<std::pair<Index, NodeId>> found;
  for (const Member& member : members_.items) {
    cc_progress progress{};
    const bool is_voter = member.type == MemberType::voter && member.member_id != self_;
    if (is_voter && has_state(member.member_id) && !delegate_.is_peer_slow(member.node_id) &&
        is_recently_active(member.member_id) && cc_raft_progress(raft_.get(), member.member_id, &progress))
      found.emplace_back(progress.match, member.node_id);
  }
  std::ranges::sort(found, std::greater());
  std::vector<NodeId> nodes;
  nodes.reserve(found.size());
  for (auto& [match, node] : found)
    nodes.push_back(std::move(node));
  return nodes;
}

Result<> RaftNode::transfer_leadership(const NodeId& to) {
  if (is_transferring_leadership()) return fail(errors::LeadershipTransferInProgress{});
  const Member* member = members_.find_by_node_id(to);
  if (to.empty()) {
    if (is_sole_voter()) {
      return fail(errors::OnlyVoterCannotStepDown{.node = options_.node_id.text()});
    }
    const std::vector<NodeId> candidates = leadership_transfer_candidates();
    if (candidates.empty()) return fail(errors::NoOtherVoterCanLead{});
    member = members_.find_by_node_id(candidates.front());
  }
  if (member == nullptr) return fail(errors::NodeNotInCluster{.node = to.text()});
  if (member->member_id == self_) return fail(errors::NodeAlreadyLeads{.node = to.text()});
  if (member->type != MemberType::voter) {
    return fail(errors::NodeWithoutVoteCannotLead{.node = to.text()});
  }
  if (!has_state(member->member_id)) return fail(errors::NodeWithoutStateCannotLead{.node = to.text()});
  if (delegate_.is_peer_slow(member->node_id)) return fail(errors::SlowNodeCannotLead{.node = to.text()});
  fail_on_error(cc_raft_transfer_leader(raft_.get(), member->member_id));
  process_ready();
  return {};
}

}  // namespace cc::consensus
