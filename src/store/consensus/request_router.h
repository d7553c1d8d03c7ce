// Routes requests that need the leader: proposals, membership changes and read barriers. They are handled locally on
// the leader, and otherwise sent to it; raft-rs does the sending for reads. If the leader changes before responding,
// those that are safe to repeat are resent.
//
//   propose ──► ProposalQueue ─┬─ leader: appended as one batch ──► CommitPipeline responds
//                              └─ follower: sent one by one; the response waits for local delivery
//
// Log thread only, except read_barrier() and change_membership().
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/clock.h"
#include "base/mutex.h"
#include "store/consensus/commit_pipeline.h"
#include "store/consensus/log.h"
#include "store/consensus/messages.h"
#include "store/consensus/proposal_queue.h"
#include "store/consensus/raft_node.h"
#include "store/consensus/request_forwarder.h"

namespace cc::consensus {

class RequestRouter {
 public:
  using SendFunction = std::function<void(NodeId to, std::string bytes)>;
  // The references must outlive the router. Request IDs and read contexts count up from `first_request_id`. It must
  // differ widely between processes, so that a response meant for another process matches nothing here.
  RequestRouter(ProposalQueue& proposals, CommitPipeline& pipeline, SendFunction send, std::uint64_t first_request_id);

  // Both queue a request. The caller must then wake the log thread.
  void read_barrier(SteadyTime deadline, Log::DoneCallback callback);
  void change_membership(MembershipChange change, SteadyTime deadline, Log::DoneCallback callback);
  RequestForwarder& forwarder() { return forwarder_; }

  // Handles or forwards pending requests. Call in every poll while the log is open. `can_append` means that there is
  // enough disk space for new entries.
  void process_requests(RaftNode& raft, bool can_append, SteadyTime now);
  // Fails requests whose deadline has passed.
  void expire_requests(SteadyTime now) { expire_requests(now, last_rejection_); }
  // Fails all requests as if their deadlines had passed. `error` defaults to the leader's last rejection, or else to
  // "no leader".
  void expire_all(const std::optional<Error>& error) {
    expire_requests(SteadyTime::max(), error ? error : last_rejection_);
  }
  // Requeues local proposals, and fails those of peers with `error`. A proposed membership change succeeds if
  // `commit_index` covers it; otherwise its outcome is unknown.
  void on_leadership_lost(const Error& error, Index commit_index);
  // Fails pending requests with `error` when the log closes. Local proposals return to the ProposalQueue, where the
  // caller must reject them.
  void reject_all(const Error& error);

  void handle_request(RaftNode& raft, NodeId from, const LeaderRequest& request, SteadyTime now);
  void handle_response(LeaderResponse response, SteadyTime now);
  void resend_in_flight(NodeId node);  // Call when responses from `node` may have been lost.

 private:
  struct ReadBarrier {
    SteadyTime deadline;
    std::move_only_function<void(Result<Index>)> on_done;  // called with the index that must be delivered first
  };
  struct PendingMembershipChange {
    MembershipChange change;
    SteadyTime deadline;
    std::move_only_function<void(Result<Index>)> on_done;
    bool from_peer = false;
    Index index = 0;                  // Its log index once proposed; 1 for a started leadership transfer.
    NodeId original_leader;           // leadership transfer: the leader at the time of the request
    int attempt_count = 0;            // leadership transfer: number of failed attempts
    std::optional<Error> last_error;  // the reason why it could not be proposed
  };
  using ForwardedRequest = std::variant<Proposal, PendingMembershipChange>;

  std::move_only_function<void(Result<Index>)> defer_until_delivered(SteadyTime deadline, Log::DoneCallback callback);
  void drain_inbox();
  void process_reads(RaftNode& raft, SteadyTime now);
  void process_as_leader(RaftNode& raft, bool can_append);
  void start_change(RaftNode& raft, PendingMembershipChange& pending);
  void complete_changes(RaftNode& raft);
  static std::optional<Result<Index>> poll_change(const RaftNode& raft, PendingMembershipChange& pending);
  void forward_to_leader(NodeId leader, SteadyTime now);
  void requeue_in_flight();
  void send_request(NodeId leader, LeaderRequest request, ForwardedRequest forwarded);
  void expire_requests(SteadyTime now, const std::optional<Error>& reason);
  static Error change_timeout_error(const PendingMembershipChange& pending, const Error& error);
  Log::Timeout remaining_timeout(SteadyTime deadline, SteadyTime now) const;

  ProposalQueue& proposals_;
  CommitPipeline& pipeline_;
  const SendFunction send_;
  RequestForwarder forwarder_;

  Mutex mutex_;
  std::vector<ReadBarrier> new_barriers_ GUARDED_BY(mutex_);
  std::vector<PendingMembershipChange> new_changes_ GUARDED_BY(mutex_);

  std::vector<ReadBarrier> barriers_;                                // not sent yet
  std::map<std::uint64_t, std::vector<ReadBarrier>> pending_reads_;  // by the context of their first read request
  SteadyTime read_requested_at_{};                                   // the time of the last read request
  std::uint64_t next_read_context_;               // Unique across nodes. A response also completes earlier reads.
  std::vector<PendingMembershipChange> changes_;  // index == 0: not proposed yet
  std::map<std::uint64_t, ForwardedRequest> in_flight_by_id_;  // requests to the leader, by id
  std::size_t in_flight_bytes_ = 0;                            // size of the commands among them
  NodeId current_leader_;
  std::uint64_t next_request_id_;
  SteadyTime retry_at_{};  // Nothing is sent until then, after a rejection by the leader.
  Log::Timeout backoff_{};
  std::optional<Error> last_rejection_;
};

}  // namespace cc::consensus
