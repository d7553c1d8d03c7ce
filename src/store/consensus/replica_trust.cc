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

bool Replica::claims_id_of_another(const NodeInfo& info) const {
  const Member* const member = raft_ ? raft_->members().find(info.member) : nullptr;
  return info.member == disk_.member() || (member != nullptr && member->node != info.node);
}

MemberId Replica::member_of(const NodeId& node) const {
  const NodeInfo* const info = discovery_.info_of(node);
  return info == nullptr || claims_id_of_another(*info) ? 0 : info->member;
}

NodeId Replica::node_of(MemberId member) const {
  const Member* const listed = raft_ ? raft_->members().find(member) : nullptr;
  if (listed == nullptr) return discovery_.node_of(member);
  const NodeInfo* const info = discovery_.info_of(listed->node);
  return info != nullptr && info->member == member ? listed->node : NodeId();
}

// --- only voters act as voters ---

bool Replica::is_trusted(const NodeId& node) const {
  if (!has_certificates()) return true;
  return raft_ && trust_.is_voter(node, raft_->members(), raft_->members_index());
}

Result<> Replica::limit_request(const NodeId& from, Request& request, std::shared_ptr<const std::string>& bytes) {
  if (request.kind == Request::Kind::forward) return {};  // it is authenticated like any other request of a client
  if (request.kind == Request::Kind::change)
    return has_certificates() ? Result<>(fail(errors::ObserverCannotChangeMembers{})) : Result<>();
  if (voted_until_.contains(from)) return {};  // it has begun this command before it was demoted
  const Wall now = options_.clock != nullptr ? options_.clock->wall() : clock_.wall();
  TRY(std::string command, machine_.from_observer(request.command, from, now));
  // Its audit records last, and could fill the disks of all nodes. It keeps refused ones, and proposes them again.
  constexpr std::chrono::microseconds kRefillOfByte{125};  // 8 kB in a second
  constexpr auto kBudget = kRefillOfByte * 16'000'000;
  const Mono moment = clock_.now();
  Mono& full_at = budget_full_at_.try_emplace(from, moment).first->second;
  if (full_at - moment > kBudget) return fail(errors::ObserverProposesTooMuch{});
  full_at = std::max(full_at, moment) + kRefillOfByte * static_cast<std::int64_t>(command.size());
  bytes = std::make_shared<const std::string>(std::move(command));
  request.command = *bytes;
  return {};
}

bool Replica::admit(const NodeId& from, Received& received) {
  if (const auto* list = std::get_if<VoterList>(&received.what)) {
    trust_.received(from, *list);
    return false;
  }
  if (is_trusted(from)) {
    if (has_certificates() || !std::holds_alternative<Request>(received.what)) return true;
    // Without certificates this stops only mistakes, such as the reset of a password at an observer.
    const Member* const sender = raft_->members().find_node(from);
    if (sender == nullptr || sender->membership != Membership::observer) return true;
  }
  if (const auto* message = std::get_if<RaftMessage>(&received.what)) {
    if (!message->snapshot && raft_->allows_from_observer(message->bytes)) return true;
    warn_of_untrusted(from);
    return false;
  }
  if (raft_->members().find_node(from) == nullptr) return false;
  if (auto* request = std::get_if<Request>(&received.what)) {
    const Result<> allowed = limit_request(from, *request, received.bytes);
    if (!allowed) send(from, encode(Reply{.id = request->id, .outcome = fail(with_outcome(allowed.error(), false))}));
    return allowed.has_value();
  }
  // What a majority has confirmed makes a node discard its state.
  if (auto* report = std::get_if<HashReport>(&received.what)) report->confirmed = {};
  return !std::holds_alternative<Reply>(received.what);
}

// Single messages are dropped in any change of the leader or of the members. A series shows a problem.
void Replica::warn_of_untrusted(const NodeId& from) {
  constexpr std::chrono::minutes kInterval{1};
  constexpr unsigned kSeries = 20;
  const Mono now = clock_.now();
  if (now - dropping_since_ >= kInterval) {
    dropping_since_ = now;
    dropped_ = 0;
  }
  if (++dropped_ == kSeries)
    log.warn("ignoring messages of a node that this node does not know as a voter", {{"node", from.text()}});
}

void Replica::note_voters(Mono now) {
  constexpr int kTimeoutsAfterDemotion = 3;
  for (const Member& member : raft_->members().all) {
    if (member.membership == Membership::voter && may_vote(member.node)) voted_until_[member.node] = now;
  }
  std::erase_if(voted_until_, [&](const auto& each) {
    return now - each.second > kTimeoutsAfterDemotion * options_.election_timeout;
  });
}

void Replica::report_voters(Mono now) {
  const bool due = raft_->members_index() != voters_reported_ || now - voters_reported_at_ >= options_.election_timeout;
  if (!due || !has_certificates()) return;
  voters_reported_ = raft_->members_index();
  voters_reported_at_ = now;
  const std::string message = encode(voters_of(raft_->members(), voters_reported_));
  for (const Member& member : raft_->members().all) {
    if (member.node != options_.node_id) send(member.node, message);
  }
}

}  // namespace cc::consensus
