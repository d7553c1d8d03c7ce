// Requests that only the leader can handle: commit a command, change the group. They are handled here when this node
// leads, and otherwise sent to the leader. If the leader changes before it answers, they are sent again. For reads,
// raft-rs asks the leader itself.
//
//   propose ──► Proposals ─┬─ leads: one batch for the group ──► Pipeline answers
//                          └─ else: a request each to the leader; its reply waits here until this node has delivered it
//
// Log thread only, except read_barrier() and change().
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
  // `first_request_id`: where the numbers of requests and reads begin. It must differ widely between all processes.
  RequestRouter(ProposalQueue& proposals, CommitPipeline& pipeline, SendFunction send, std::uint64_t first_request_id);

  // Any thread. The caller then wakes the log thread.
  void read_barrier(SteadyTime deadline, Log::DoneCallback callback);
  void change_membership(MembershipChange change, SteadyTime deadline, Log::DoneCallback callback);
  RequestForwarder& forwarder() { return forwarder_; }

  // Called in each turn while the group is open: handles or forwards pending requests. `can_append`:
  // there is enough disk space for new entries.
  void process_requests(RaftNode& raft, bool can_append, SteadyTime now);
  // Answers requests whose deadline has passed.
  void expire_requests(SteadyTime now) { expire_requests(now, last_rejection_); }
  // Answers all requests as if their deadlines had passed. `error`: the reason, if it is not that there is no leader.
  void expire_all(const std::optional<Error>& error) {
    expire_requests(SteadyTime::max(), error ? error : last_rejection_);
  }
  // This node no longer leads, or the group is closed. `commit_index`: the commit index at that time.
  void on_leadership_lost(const Error& error, Index commit_index);
  // The group is closed: answers all pending requests with `error`.
  void reject_all(const Error& error);

  void handle_request(RaftNode& raft, NodeId from, const LeaderRequest& request, SteadyTime now);
  void handle_response(LeaderResponse response, SteadyTime now);
  void resend_in_flight(NodeId node);  // repeats the requests to this node, because its replies may have been lost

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
    Index index = 0;                  // of its log entry, once proposed; 1 for a leadership transfer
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
  std::uint64_t next_read_context_;  // random start: unique among nodes; its answer also answers earlier reads
  std::vector<PendingMembershipChange> changes_;               // index == 0: not proposed yet
  std::map<std::uint64_t, ForwardedRequest> in_flight_by_id_;  // requests to the leader, by id
  std::size_t in_flight_bytes_ = 0;                            // size of the commands among them
  NodeId current_leader_;
  std::uint64_t next_request_id_;        // random start: a reply may be for the process before a restart
  SteadyTime retry_at_{};                // earliest time of the next request after the leader has refused one
  Log::Timeout backoff_{};               // before that request
  std::optional<Error> last_rejection_;  // the leader's last refusal
};

}  // namespace cc::consensus
