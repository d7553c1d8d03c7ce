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

Result<Index> RaftNode::change(const Change& change) {
  if ((change.kind == Change::Kind::add || change.kind == Change::Kind::promote) && !owner_.may_vote(change.node))
    return fail(errors::CertificateOfObserverCannotVote{.node = change.node.text()});
  MemberId id = owner_.member_of(change.node);
  if (id == 0) id = placeholder(hash64(fmt::format("{} {}", last(), change.node)));
  TRY(const Members next, members_.changed(change, id));
  const auto can_serve = [this](const Member& one) { return one.membership == Membership::voter && has_state(one.id); };
  if (std::ranges::any_of(members_.all, can_serve) && std::ranges::none_of(next.all, can_serve)) {
    return fail(errors::OnlyVoterWithState{.node = change.node.text()});
  }
  return propose_members(next);
}

Result<> RaftNode::replace_folder(const NodeId& node, MemberId by) {
  TRY(const Members next, members_.with_new_folder(node, by));
  const bool itself_votes = members_.votes(self_);
  if (itself_votes && members_.voters() == 2 && next.voters() == 1) return continue_as_only_voter(next);
  TRYV(propose_members(next));
  return {};
}

Result<Index> RaftNode::set_site(const NodeId& node, const std::string& site) {
  CHECK(members_.find_node(node) != nullptr, node.text());
  Members next = members_;
  std::ranges::find(next.all, node, &Member::node)->site = site;
  return propose_members(next);
}

// raft-rs changes one member at a time: the removal first, then correct_voters() makes the other change.
Result<Index> RaftNode::propose_members(const Members& next) {
  if (role() != Role::leader || change_pending()) {
    return fail(errors::MembershipChangeInProgress{});
  }
  const std::vector<cc_change> changes = difference(members_, next);
  const std::string list = next.encode();
  Index index = 0;
  if (changes.empty()) {
    const Entry entry = entry_of(list, Frame::members);
    const cc_bytes data = view_of(entry.bytes);
    index = cc_raft_propose(raft_.get(), &data, 1);
  } else {
    index = cc_raft_change(raft_.get(), changes.data(), 1, view_of(list));
  }
  if (index == 0) return fail(errors::MembershipChangeNotPossibleNow{});
  change_ = index;
  process_ready();
  return index;
}

// One of two voters has lost its data folder. Nothing was committed without this node, so it has everything, and
// continues with the members `next`. raft-rs would wait for a majority of both voters. So the list is written like that
// of a recovered group (Log::recover), and the group is opened again.
//
// Exception: this node's log has an uncommitted membership change. The other node may have known that it was committed,
// and continued with other voters. So that change is applied first.
Result<> RaftNode::continue_as_only_voter(const Members& next) {
  if (writing_ > 0 || !unwritten_.empty() || storage_.writing() || storage_.putting())
    return fail(errors::RaftLogBeingWritten{});
  if (!changes_.empty()) {
    TRYV(storage_.set_committed(*changes_.begin()));
    const Error why = errors::OtherVoterLostDataDuringChange{};
    require(std::unexpected(why));
    return std::unexpected(why);
  }
  const Term term = status_.term + 1;  // no other node can lead in it
  TRYV(storage_.store(term, self_));
  const auto list = std::make_shared<const std::string>(next.encode());
  after_writing_ = Error(errors::OtherVoterLostData{});
  append_to_disk({{.term = term, .kind = EntryKind::members, .bytes = *list, .owner = list}});
  return {};
}

std::vector<NodeId> RaftNode::transfer_candidates() const {
  std::vector<std::pair<Index, NodeId>> found;
  for (const Member& member : members_.all) {
    cc_member known{};
    const bool votes = member.membership == Membership::voter && member.id != self_;
    if (votes && has_state(member.id) && !owner_.is_slow(member.node) && was_heard_recently(member.id) &&
        cc_raft_member(raft_.get(), member.id, &known))
      found.emplace_back(known.match, member.node);
  }
  std::ranges::sort(found, std::greater());
  std::vector<NodeId> nodes;
  nodes.reserve(found.size());
  for (auto& [match, node] : found)
    nodes.push_back(std::move(node));
  return nodes;
}

Result<> RaftNode::transfer(const NodeId& to) {
  if (transferring()) return fail(errors::LeadershipTransferInProgress{});
  const Member* member = members_.find_node(to);
  if (to.empty()) {
    if (only_voter()) {
      return fail(errors::OnlyVoterCannotStepDown{.node = options_.node_id.text()});
    }
    const std::vector<NodeId> all = transfer_candidates();
    if (all.empty()) return fail(errors::NoOtherVoterCanLead{});
    member = members_.find_node(all.front());
  }
  if (member == nullptr) return fail(errors::NodeNotInCluster{.node = to.text()});
  if (member->id == self_) return fail(errors::NodeAlreadyLeads{.node = to.text()});
  if (member->membership != Membership::voter) {
    return fail(errors::NodeWithoutVoteCannotLead{.node = to.text()});
  }
  if (!has_state(member->id)) return fail(errors::NodeWithoutStateCannotLead{.node = to.text()});
  if (owner_.is_slow(member->node)) return fail(errors::SlowNodeCannotLead{.node = to.text()});
  require(cc_raft_transfer(raft_.get(), member->id));
  process_ready();
  return {};
}

}  // namespace cc::consensus
