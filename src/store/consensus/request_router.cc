#include "store/consensus/request_router.h"

#include <algorithm>

#include "base/check.h"
#include "base/mutex.h"
#include "store/consensus/errors.h"
#include "store/consensus/extract_if.h"
#include "store/consensus/storage/entry_frame.h"

namespace cc::consensus {
namespace {

// The backoff after a rejection by the leader. It grows because each retry carries whole commands.
constexpr auto kMinLeaderBackoff = std::chrono::milliseconds(20), kMaxLeaderBackoff = std::chrono::milliseconds(500);
constexpr auto kReadIndexRetryDelay = std::chrono::milliseconds(100);  // raft-rs does not report lost reads
constexpr int kMaxTransferAttempts = 3;                                // attempts to transfer leadership
constexpr std::size_t kMaxOutstanding = 8192;                          // commands sent to the leader without a reply
constexpr std::size_t kMaxInFlight = 4096;                             // commands in the log, not committed
// The network drops messages to a node whose send queue is full, including heartbeat responses.
constexpr std::size_t kMaxOutstandingBytes = 8u << 20;

Error no_leader_error() {
  return errors::NoReachableLeader{};
}

bool is_leadership_transfer(const MembershipChange& change) {
  return change.kind == MembershipChange::Kind::transfer_leadership || change.kind == MembershipChange::Kind::step_down;
}

// Not `unavailable`: that would mean that nothing was done, and the caller would repeat the change.
Error change_outcome_unknown_error() {
  return errors::LeaderChangedDuringChange{};
}

}  // namespace

RequestRouter::RequestRouter(ProposalQueue& proposals, CommitPipeline& pipeline, SendFunction send,
                             std::uint64_t first_request_id)
    : proposals_(proposals),
      pipeline_(pipeline),
      send_(std::move(send)),
      forwarder_(pipeline, send_, first_request_id ^ (1ull << 63)),  // Disjoint IDs, since both see every response.
      next_read_context_(first_request_id),
      next_request_id_(first_request_id) {}

void RequestRouter::read_barrier(SteadyTime deadline, Log::DoneCallback callback) {
  const MutexLock lock(mutex_);
  new_barriers_.push_back({.deadline = deadline, .on_done = defer_until_delivered(deadline, std::move(callback))});
}

void RequestRouter::change_membership(MembershipChange change, SteadyTime deadline, Log::DoneCallback callback) {
  const MutexLock lock(mutex_);
  new_changes_.push_back({.change = std::move(change),
                          .deadline = deadline,
                          .on_done = defer_until_delivered(deadline, std::move(callback))});
}

// Responds only after this node has delivered the entry, so that later local reads see it.
std::move_only_function<void(Result<Index>)> RequestRouter::defer_until_delivered(SteadyTime deadline,
                                                                                  Log::DoneCallback callback) {
  return [this, deadline, callback = std::move(callback)](Result<Index> index) mutable {
    if (!index) return callback(std::unexpected(std::move(index).error()));
    pipeline_.notify_when_delivered(*index, deadline, std::move(callback));
  };
}

// --- polling ---

void RequestRouter::drain_inbox() {
  const MutexLock lock(mutex_);
  std::ranges::move(std::exchange(new_barriers_, {}), std::back_inserter(barriers_));
  std::ranges::move(std::exchange(new_changes_, {}), std::back_inserter(changes_));
}

void RequestRouter::process_requests(RaftNode& raft, bool can_append, SteadyTime now) {
  drain_inbox();
  if (raft.leader() != current_leader_) {
    requeue_in_flight();
    forwarder_.shorten_request_deadlines(current_leader_);
    current_leader_ = raft.leader();
    retry_at_ = {};
    backoff_ = {};
    last_rejection_.reset();
  }
  process_reads(raft, now);
  complete_changes(raft);
  forwarder_.send_pending(raft.role() == Role::leader ? NodeId() : raft.leader(), now);
  if (raft.role() == Role::leader) return process_as_leader(raft, can_append);
  if (!raft.leader().empty() && now >= retry_at_) forward_to_leader(raft.leader(), now);
}

// Barriers that arrive together share one ReadIndex request. Its response can safely complete earlier barriers too,
// because they started before the request was sent.
void RequestRouter::process_reads(RaftNode& raft, SteadyTime now) {
  const bool should_retry = !pending_reads_.empty() && now - read_requested_at_ >= kReadIndexRetryDelay;
  if ((should_retry || !barriers_.empty()) && !raft.leader().empty()) {
    const std::uint64_t context = next_read_context_++;
    if (!barriers_.empty()) pending_reads_[context] = std::exchange(barriers_, {});
    read_requested_at_ = now;
    raft.request_read_index(context);
  }
  for (const cc_read_state& read_state : raft.take_read_states()) {
    // A response meant for the process before a restart can have any context, and its index is too old.
    if (read_state.context >= next_read_context_) continue;
    const auto later = pending_reads_.upper_bound(read_state.context);
    for (auto read = pending_reads_.begin(); read != later; read = pending_reads_.erase(read)) {
      for (ReadBarrier& barrier : read->second)
        barrier.on_done(read_state.index);
    }
  }
}

void RequestRouter::process_as_leader(RaftNode& raft, bool can_append) {
  for (PendingMembershipChange& pending : std::exchange(changes_, {})) {
    if (pending.index == 0) start_change(raft, pending);
    if (pending.on_done) changes_.push_back(std::move(pending));
  }
  if (!can_append || !raft.can_accept_proposals() || proposals_.empty() || pipeline_.in_flight_count() >= kMaxInFlight)
    return;
  std::vector<Proposal> batch = proposals_.take_batch();
  if (const Index first = raft.append(batch); first != 0) {
    pipeline_.track_in_flight(std::move(batch), first);
  } else {
    proposals_.requeue(std::move(batch));
  }
}

void RequestRouter::start_change(RaftNode& raft, PendingMembershipChange& pending) {
  const auto transfer = [&]() -> Result<Index> {
    TRYV(raft.transfer_leadership(pending.change.node_id));
    pending.original_leader = raft.leader();
    return 1;
  };
  auto started = is_leadership_transfer(pending.change) ? transfer() : raft.propose_membership_change(pending.change);
  if (started) {
    pending.index = *started;
  } else if (started.error().code == Code::unavailable) {  // may be possible soon
    pending.last_error = std::move(started).error();
  } else {
    std::exchange(pending.on_done, {})(std::unexpected(std::move(started).error()));
  }
}

void RequestRouter::complete_changes(RaftNode& raft) {
  for (PendingMembershipChange& pending : std::exchange(changes_, {})) {
    if (auto outcome = poll_change(raft, pending)) {
      pending.on_done(*std::move(outcome));
    } else {
      changes_.push_back(std::move(pending));
    }
  }
}

// Returns nullopt until the change is done. A membership change is done when it is applied. A transfer is done when the
// requested node leads or, if none was requested, when the leader has changed.
std::optional<Result<Index>> RequestRouter::poll_change(const RaftNode& raft, PendingMembershipChange& pending) {
  const bool is_leader = raft.role() == Role::leader;
  if (!is_leadership_transfer(pending.change)) {
    if (pending.index == 0 || !is_leader || raft.membership_log_index() < pending.index) return std::nullopt;
    return pending.index;
  }
  if (pending.change.kind == MembershipChange::Kind::step_down && !is_leader) return 1;
  const NodeId leader = raft.leader();
  if (leader.empty()) return std::nullopt;
  const bool leader_changed = leader != pending.original_leader;
  const NodeId& to = pending.change.node_id;
  if (!to.empty() ? leader == to : !pending.original_leader.empty() && leader_changed) return 1;
  if (leader_changed) pending.index = 0;  // a third node leads now: it gets the request
  if (is_leader && pending.index != 0 && !raft.is_transferring_leadership()) {
    // On a busy machine the other node may need longer than one election timeout.
    if (++pending.attempt_count == kMaxTransferAttempts) return fail(errors::LeadershipTransferTimedOut{});
    pending.index = 0;
  }
  return std::nullopt;
}

void RequestRouter::forward_to_leader(NodeId leader, SteadyTime now) {
  // Rejects proposals from other nodes, because only the leader handles them: those nodes propose them again.
  proposals_.reject_waiting(no_leader_error(), [](const Proposal& proposal) { return proposal.from_peer; });
  while (in_flight_by_id_.size() < kMaxOutstanding && in_flight_bytes_ < kMaxOutstandingBytes && !proposals_.empty()) {
    for (Proposal& proposal : proposals_.take_batch()) {
      const Entry entry = proposal.entry;
      const auto command = parse_frame_payload(entry.bytes);
      const LeaderRequest request{.kind = LeaderRequest::Kind::propose,
                                  .timeout = remaining_timeout(proposal.deadline, now),
                                  .payload = *command};
      in_flight_bytes_ += proposal.size_bytes;
      send_request(leader, request, std::move(proposal));
    }
  }
  for (PendingMembershipChange& pending : std::exchange(changes_, {})) {
    if (pending.index != 0) {
      changes_.push_back(std::move(pending));
      continue;
    }
    pending.original_leader = leader;
    const LeaderRequest request{.kind = LeaderRequest::Kind::change_membership,
                                .timeout = remaining_timeout(pending.deadline, now),
                                .membership_change = pending.change};
    send_request(leader, request, std::move(pending));
  }
}

void RequestRouter::send_request(NodeId leader, LeaderRequest request, ForwardedRequest forwarded) {
  request.request_id = next_request_id_++;
  in_flight_by_id_.emplace(request.request_id, std::move(forwarded));
  send_(leader, encode(request));
}

Log::Timeout RequestRouter::remaining_timeout(SteadyTime deadline, SteadyTime now) const {
  return std::clamp(std::chrono::ceil<Log::Timeout>(deadline - now), Log::Timeout(1),
                    Log::Timeout(std::chrono::hours(1)));
}

// --- requests from other nodes ---

void RequestRouter::handle_request(RaftNode& raft, NodeId from, const LeaderRequest& request, SteadyTime now) {
  const auto reply = [this, from, id = request.request_id](Result<std::string> outcome, Index index) {
    send_(from, encode(LeaderResponse{.request_id = id, .result = std::move(outcome), .barrier_index = index}));
  };
  if (raft.role() != Role::leader) return reply(std::unexpected(annotate_proposal_error(no_leader_error(), false)), 0);
  const auto on_done = [reply](Result<Index> index) {
    if (!index) return reply(std::unexpected(std::move(index).error()), 0);
    reply(std::string(), *index);
  };
  const SteadyTime deadline = now + request.timeout;
  switch (request.kind) {
    case LeaderRequest::Kind::propose:
      proposals_.enqueue(request.payload, now, deadline, true, reply);
      break;
    case LeaderRequest::Kind::change_membership:
      changes_.push_back(
          {.change = request.membership_change, .deadline = deadline, .on_done = on_done, .from_peer = true});
      break;
    case LeaderRequest::Kind::forward_client_request:
      forwarder_.handle_request(from, request);
      break;
  }
}

void RequestRouter::handle_response(LeaderResponse response, SteadyTime now) {
  if (forwarder_.try_handle_response(response, now)) return;
  const auto found = in_flight_by_id_.find(response.request_id);
  if (found == in_flight_by_id_.end()) return;  // expired, or sent again
  ForwardedRequest forwarded = std::move(found->second);
  in_flight_by_id_.erase(found);
  const bool should_retry = !response.result && response.result.error().code == Code::unavailable;
  if (should_retry) {
    if (now >= retry_at_) {  // The first rejection of this round.
      backoff_ = std::clamp(2 * backoff_, kMinLeaderBackoff, kMaxLeaderBackoff);
      retry_at_ = now + backoff_;
    }
    last_rejection_ = to_unavailable_error(response.result.error());
  } else {
    backoff_ = {};
  }
  if (auto* proposal = std::get_if<Proposal>(&forwarded)) {
    CHECK(in_flight_bytes_ >= proposal->size_bytes, in_flight_bytes_, proposal->size_bytes);
    in_flight_bytes_ -= proposal->size_bytes;
    if (should_retry) {
      // The leader may already have appended the command. Retrying is safe because StateMachine::apply() ignores
      // duplicates.
      proposal->outcome_unknown = proposal->outcome_unknown || !is_definitely_not_applied(response.result.error());
      std::vector<Proposal> batch;
      batch.push_back(std::move(*proposal));
      return proposals_.requeue(std::move(batch));
    }
    proposals_.release_capacity(1, proposal->size_bytes);
    if (!response.result) {
      proposals_.record_failures(1);
      const bool in_doubt = proposal->outcome_unknown || !is_definitely_not_applied(response.result.error());
      return proposal->on_response(
          std::unexpected(annotate_proposal_error(std::move(response.result).error(), in_doubt)), 0);
    }
    // Respond only after this node has delivered the entry, so that later local reads see it.
    pipeline_.notify_when_delivered(
        response.barrier_index, proposal->deadline,
        [on_response = std::move(proposal->on_response), outcome = std::move(response.result),
         index = response.barrier_index](Result<> delivered) mutable {
          if (!delivered) outcome = std::unexpected(std::move(delivered).error());
          on_response(std::move(outcome), index);
        });
    return;
  }
  auto& pending = std::get<PendingMembershipChange>(forwarded);
  if (should_retry) {
    changes_.push_back(std::move(pending));
  } else if (!response.result) {
    pending.on_done(std::unexpected(std::move(response.result).error()));
  } else if (is_leadership_transfer(pending.change)) {
    pending.index = 1;  // done when this node sees the new leader
    changes_.push_back(std::move(pending));
  } else {
    pending.on_done(response.barrier_index);
  }
}

// --- cancelling ---

void RequestRouter::resend_in_flight(NodeId node) {
  if (node == current_leader_) requeue_in_flight();
}

// The former leader may never respond, so requests that are safe to repeat are requeued.
void RequestRouter::requeue_in_flight() {
  std::vector<Proposal> proposals;
  in_flight_bytes_ = 0;
  for (auto& [id, forwarded] : std::exchange(in_flight_by_id_, {})) {
    if (auto* proposal = std::get_if<Proposal>(&forwarded)) {
      proposal->outcome_unknown = true;
      proposals.push_back(std::move(*proposal));
    } else if (auto& pending = std::get<PendingMembershipChange>(forwarded); is_leadership_transfer(pending.change)) {
      changes_.push_back(std::move(pending));
    } else {
      pending.on_done(std::unexpected(change_outcome_unknown_error()));
    }
  }
  proposals_.requeue(std::move(proposals));
  for (auto& [context, barriers] : std::exchange(pending_reads_, {}))
    std::ranges::move(barriers, std::back_inserter(barriers_));
}

void RequestRouter::on_leadership_lost(const Error& error, Index commit_index) {
  proposals_.requeue(pipeline_.abort_in_flight(error));
  proposals_.reject_waiting(error, [](const Proposal& proposal) { return proposal.from_peer; });
  for (PendingMembershipChange& pending : std::exchange(changes_, {})) {
    if (pending.index == 0 && pending.from_peer) {
      pending.on_done(std::unexpected(no_leader_error()));
    } else if (pending.index == 0 || is_leadership_transfer(pending.change)) {
      changes_.push_back(std::move(pending));
    } else if (pending.index <= commit_index) {
      pending.on_done(pending.index);
    } else {
      pending.on_done(std::unexpected(change_outcome_unknown_error()));
    }
  }
}

void RequestRouter::reject_all(const Error& error) {
  on_leadership_lost(error, 0);
  requeue_in_flight();
  forwarder_.expire_requests(SteadyTime::max(), error);
  drain_inbox();
  for (ReadBarrier& barrier : std::exchange(barriers_, {}))
    barrier.on_done(std::unexpected(error));
  for (PendingMembershipChange& pending : std::exchange(changes_, {}))
    pending.on_done(std::unexpected(error));
}

Error RequestRouter::change_timeout_error(const PendingMembershipChange& pending, const Error& error) {
  if (pending.index != 0) {
    return is_leadership_transfer(pending.change) ? Error(errors::NewLeaderNotKnownYet{})
                                                  : Error(errors::MembershipChangeNotCommittedYet{});
  }
  return errors::MembershipChangeNotStarted{.cause = pending.last_error.value_or(error)};
}

void RequestRouter::expire_requests(SteadyTime now, const std::optional<Error>& reason) {
  drain_inbox();
  const Error error = reason.value_or(no_leader_error());
  forwarder_.expire_requests(now, error);
  proposals_.reject_waiting(error, [now](const Proposal& proposal) { return proposal.deadline <= now; });
  std::vector<Proposal> proposals;
  const auto is_expired = [now](const auto& pending) { return pending.deadline <= now; };
  std::vector<PendingMembershipChange> changes = extract_if(changes_, is_expired);
  std::vector<PendingMembershipChange> forwarded_changes;
  std::vector<ReadBarrier> barriers = extract_if(barriers_, is_expired);
  for (auto& [context, waiting] : pending_reads_)
    std::ranges::move(extract_if(waiting, is_expired), std::back_inserter(barriers));
  std::erase_if(pending_reads_, [](const auto& read) { return read.second.empty(); });
  for (auto it = in_flight_by_id_.begin(); it != in_flight_by_id_.end();) {
    bool expired = true;
    if (auto* proposal = std::get_if<Proposal>(&it->second)) {
      expired = is_expired(*proposal);
      proposal->outcome_unknown = proposal->outcome_unknown || expired;
      if (expired) {
        in_flight_bytes_ -= proposal->size_bytes;
        proposals.push_back(std::move(*proposal));
      }
    } else {
      auto& pending = std::get<PendingMembershipChange>(it->second);
      expired = is_expired(pending);
      if (expired) forwarded_changes.push_back(std::move(pending));
    }
    it = expired ? in_flight_by_id_.erase(it) : std::next(it);
  }
  proposals_.reject(std::move(proposals), error);
  for (ReadBarrier& barrier : barriers)
    barrier.on_done(std::unexpected(error));
  for (PendingMembershipChange& pending : changes)
    pending.on_done(std::unexpected(change_timeout_error(pending, error)));
  for (PendingMembershipChange& pending : forwarded_changes)
    pending.on_done(fail(errors::MembershipChangeNotConfirmed{}));
}

}  // namespace cc::consensus
