// Replica: what it accepts from nodes that are not voters (decisions 0047 and 0070). Only certificates prove their
// names.
#include <algorithm>
#include <memory>
#include <utility>

#include "store/consensus/errors.h"
#include "store/consensus/logger.h"
#include "store/consensus/replica.h"

namespace cc::consensus {

// --- a node acts under its own member id ---

bool Replica::has_conflicting_member_id(const NodeInfo& info) const {
  const Member* const member = raft_ ? raft_->members().find(info.member_id) : nullptr;
  return info.member_id == disk_.member_id() || (member != nullptr && member->node_id != info.node_id);
}

MemberId Replica::find_member_id(const NodeId& node) const {
  const NodeInfo* const info = discovery_.find_peer_info(node);
  return info == nullptr || has_conflicting_member_id(*info) ? 0 : info->member_id;
}

NodeId Replica::find_node_id(MemberId member) const {
  const Member* const listed = raft_ ? raft_->members().find(member) : nullptr;
  if (listed == nullptr) return discovery_.find_node_id(member);
  const NodeInfo* const info = discovery_.find_peer_info(listed->node_id);
  return info != nullptr && info->member_id == member ? listed->node_id : NodeId();
}

// --- only voters act as voters ---

bool Replica::is_trusted(const NodeId& node) const {
  if (!has_certificates()) return true;
  return raft_ && trust_.is_trusted_voter(node, raft_->members(), raft_->membership_log_index());
}

Result<> Replica::restrict_observer_request(const NodeId& from, LeaderRequest& request,
                                            std::shared_ptr<const std::string>& bytes) {
  if (request.kind == LeaderRequest::Kind::forward_client_request)
    return {};  // it is authenticated like any other request of a client
  if (request.kind == LeaderRequest::Kind::change_membership)
    return has_certificates() ? Result<>(fail(errors::ObserverCannotChangeMembers{})) : Result<>();
  if (last_seen_as_voter_at_.contains(from)) return {};  // it has begun this command before it was demoted
  const Timestamp now = options_.clock != nullptr ? options_.clock->wall_time() : clock_.wall_time();
  TRY(std::string command, state_machine_.sanitize_observer_command(request.payload, from, now));
  // Rate-limit the observer: its audit records are retained, and could fill every node's disk. It keeps rejected
  // records and proposes them again.
  constexpr std::chrono::microseconds kRefillTimePerByte{125};
  constexpr auto kBudget = kRefillTimePerByte * 16'000'000;
  const SteadyTime steady_time = clock_.now();
  SteadyTime& full_at = proposal_budget_refilled_at_.try_emplace(from, steady_time).first->second;
  if (full_at - steady_time > kBudget) return fail(errors::ObserverProposesTooMuch{});
  full_at = std::max(full_at, steady_time) + kRefillTimePerByte * static_cast<std::int64_t>(command.size());
  bytes = std::make_shared<const std::string>(std::move(command));
  request.payload = *bytes;
  return {};
}

bool Replica::admit_message(const NodeId& from, DecodedMessage& decoded) {
  if (const auto* list = std::get_if<VoterList>(&decoded.content)) {
    trust_.on_voter_list(from, *list);
    return false;
  }
  if (is_trusted(from)) {
    if (has_certificates() || !std::holds_alternative<LeaderRequest>(decoded.content)) return true;
    // Without certificates this stops only mistakes, such as the reset of a password at an observer.
    const Member* const sender = raft_->members().find_by_node_id(from);
    if (sender == nullptr || sender->type != MemberType::observer) return true;
  }
  if (const auto* message = std::get_if<RaftMessage>(&decoded.content)) {
    if (!message->is_snapshot && raft_->is_allowed_from_observer(message->bytes)) return true;
    warn_about_untrusted_peer(from);
    return false;
  }
  if (raft_->members().find_by_node_id(from) == nullptr) return false;
  if (auto* request = std::get_if<LeaderRequest>(&decoded.content)) {
    const Result<> allowed = restrict_observer_request(from, *request, decoded.buffer);
    if (!allowed)
      send(from, encode(LeaderResponse{.request_id = request->request_id,
                                       .result = fail(annotate_proposal_error(allowed.error(), false))}));
    return allowed.has_value();
  }
  // A confirmed hash can make this node discard its state, so only voters may report one.
  if (auto* report = std::get_if<StateHashReport>(&decoded.content)) report->quorum_confirmed = {};
  return !std::holds_alternative<LeaderResponse>(decoded.content);
}

// Single messages are dropped in any change of the leader or of the members. A series shows a problem.
void Replica::warn_about_untrusted_peer(const NodeId& from) {
  constexpr std::chrono::minutes kInterval{1};
  constexpr unsigned kWarningThreshold = 20;
  const SteadyTime now = clock_.now();
  if (now - dropping_since_ >= kInterval) {
    dropping_since_ = now;
    dropped_message_count_ = 0;
  }
  if (++dropped_message_count_ == kWarningThreshold)
    kLog.warn("ignoring messages of a node that this node does not know as a voter", {{"node", from.text()}});
}

void Replica::record_voters(SteadyTime now) {
  constexpr int kTimeoutsAfterDemotion = 3;
  for (const Member& member : raft_->members().items) {
    if (member.type == MemberType::voter && can_vote(member.node_id)) last_seen_as_voter_at_[member.node_id] = now;
  }
  std::erase_if(last_seen_as_voter_at_, [&](const auto& entry) {
    return now - entry.second > kTimeoutsAfterDemotion * options_.election_timeout;
  });
}

void Replica::broadcast_voters(SteadyTime now) {
  const bool due =
      raft_->membership_log_index() != reported_voters_index_ || now - voters_reported_at_ >= options_.election_timeout;
  if (!due || !has_certificates()) return;
  reported_voters_index_ = raft_->membership_log_index();
  voters_reported_at_ = now;
  const std::string message = encode(make_voter_list(raft_->members(), reported_voters_index_));
  for (const Member& member : raft_->members().items) {
    if (member.node_id != options_.node_id) send(member.node_id, message);
  }
}

}  // namespace cc::consensus
