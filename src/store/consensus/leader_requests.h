// Requests that only the leader can handle: commit a command, change the group. They are handled here when this node
// leads, and otherwise sent to the leader. If the leader changes before it answers, they are sent again. For reads,
// raft-rs asks the leader itself.
//
//   propose ──► Proposals ─┬─ leads: one batch for the group ──► Pipeline answers
//                          └─ else: a request each to the leader; its reply waits here until this node has delivered it
//
// Log thread only, except barrier() and change().
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/clock.h"
#include "store/consensus/commit_pipeline.h"
#include "store/consensus/forwarded_requests.h"
#include "store/consensus/log.h"
#include "store/consensus/messages.h"
#include "store/consensus/proposals.h"
#include "store/consensus/raft_node.h"

namespace cc::consensus {

class LeaderRequests {
 public:
  using Send = std::function<void(NodeId to, std::string bytes)>;
  // `first_id`: where the numbers of requests and reads begin. It must differ widely between all processes.
  LeaderRequests(Proposals& proposals, Pipeline& pipeline, Send send, std::uint64_t first_id);

  // Any thread. The caller then wakes the log thread.
  void barrier(Mono until, Log::Then then);
  void change(Change change, Mono until, Log::Then then);
  ForwardedRequests& forwarded() { return forwarded_; }

  // Called in each turn while the group is open: handles or forwards pending requests. `may_append`:
  // there is enough disk space for new entries.
  void run(RaftNode& raft, bool may_append, Mono now);
  // Answers requests whose deadline has passed.
  void expire(Mono now) { expire(now, why_not_); }
  // Answers all requests as if their deadlines had passed. `why`: the reason, if it is not that there is no leader.
  void give_up(const std::optional<Error>& why) { expire(Mono::max(), why ? why : why_not_); }
  // This node no longer leads, or the group is closed. `commit`: the commit index at that time.
  void stopped_leading(const Error& why, Index commit);
  // The group is closed: answers all pending requests with `why`.
  void reject_all(const Error& why);

  void handle_request(RaftNode& raft, NodeId from, const Request& request, Mono now);
  void handle_reply(Reply reply, Mono now);
  void ask_again(NodeId node);  // repeats the requests to this node, because its replies may have been lost

 private:
  struct Barrier {
    Mono until;
    std::move_only_function<void(Result<Index>)> done;  // called with the index that must be delivered first
  };
  struct Changing {
    Change change;
    Mono until;
    std::move_only_function<void(Result<Index>)> done;
    bool from_peer = false;
    Index index = 0;               // of its log entry, once proposed; 1 for a leadership transfer
    NodeId led_by;                 // leadership transfer: the leader at the time of the request
    int attempts = 0;              // leadership transfer: number of failed attempts
    std::optional<Error> why_not;  // the reason why it could not be proposed
  };
  using Forwarded = std::variant<Proposal, Changing>;

  std::move_only_function<void(Result<Index>)> when_delivered(Mono until, Log::Then then);
  void accept_new();
  void read(RaftNode& raft, Mono now);
  void lead(RaftNode& raft, bool may_append);
  void begin(RaftNode& raft, Changing& changing);
  void answer_changes(RaftNode& raft);
  static std::optional<Result<Index>> outcome_of(const RaftNode& raft, Changing& changing);
  void follow(NodeId leader, Mono now);
  void requeue_unanswered();
  void ask(NodeId leader, Request request, Forwarded forwarded);
  void expire(Mono now, const std::optional<Error>& reason);
  static Error not_in_time(const Changing& changing, const Error& why);
  Log::Timeout timeout(Mono until, Mono now) const;

  Proposals& proposals_;
  Pipeline& pipeline_;
  const Send send_;
  ForwardedRequests forwarded_;

  std::mutex mutex_;
  std::vector<Barrier> new_barriers_;  // guarded by mutex_
  std::vector<Changing> new_changes_;  // guarded by mutex_

  std::vector<Barrier> barriers_;                          // not sent yet
  std::map<std::uint64_t, std::vector<Barrier>> reading_;  // by the context of their first read request
  Mono read_asked_{};                                      // the time of the last read request
  std::uint64_t next_read_;                   // random start: unique among nodes; its answer also answers earlier reads
  std::vector<Changing> changes_;             // index == 0: not proposed yet
  std::map<std::uint64_t, Forwarded> asked_;  // requests to the leader, by id
  std::size_t bytes_asked_ = 0;               // size of the commands among them
  NodeId asked_of_;
  std::uint64_t next_id_;         // random start: a reply may be for the process before a restart
  Mono not_before_{};             // earliest time of the next request after the leader has refused one
  Log::Timeout pause_{};          // before that request
  std::optional<Error> why_not_;  // the leader's last refusal
};

}  // namespace cc::consensus
