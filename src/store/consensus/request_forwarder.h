// Requests of clients that an observer passes to the leader: Log::forward(). Requests and answers are opaque bytes.
//
// Unlike a command, such a request may take effect twice. So it is sent again only if the voter says that it has not
// begun it. A voter that loses the leadership still answers, because its proposals go to the next leader.
//
// Log thread only, except enqueue() and set_handler().
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/mutex.h"
#include "store/consensus/commit_pipeline.h"
#include "store/consensus/log.h"
#include "store/consensus/messages.h"

namespace cc::consensus {

class RequestForwarder {
 public:
  using SendFunction = std::function<void(NodeId to, std::string bytes)>;  // any thread
  using ResponseCallback = std::move_only_function<void(Result<std::string>, Index)>;
  // `first_request_id`: as for RequestRouter.
  RequestForwarder(CommitPipeline& pipeline, SendFunction send, std::uint64_t first_request_id);

  // --- at an observer ---
  // Any thread. The caller then wakes the log thread.
  void enqueue(std::string payload, SteadyTime deadline, ResponseCallback on_response);
  // Called in each turn: sends the waiting requests. `leader` may be empty.
  void send_pending(const NodeId& leader, SteadyTime now);
  // False if the reply is not for one of these requests. Otherwise it is moved from.
  bool try_handle_response(LeaderResponse& response, SteadyTime now);
  // Replies of this node may be lost: they are awaited only for a moment.
  void mark_suspect(const NodeId& voter) { suspects_.push_back(voter); }
  // Answers requests whose deadline has passed with `error`.
  void expire_requests(SteadyTime now, const Error& error);

  // --- at a voter ---
  void set_handler(Log::ForwardHandler handler);  // any thread
  void handle_request(const NodeId& from, const LeaderRequest& request);

 private:
  struct PendingRequest {
    std::string payload;
    SteadyTime deadline;
    ResponseCallback on_response;
    NodeId sent_to{};
  };
  void drain_inbox();

  CommitPipeline& pipeline_;
  const SendFunction send_;

  Mutex mutex_;
  std::vector<PendingRequest> inbox_ GUARDED_BY(mutex_);
  Log::ForwardHandler handler_ GUARDED_BY(mutex_);  // runs with the mutex held

  std::deque<PendingRequest> waiting_;
  std::map<std::uint64_t, PendingRequest> in_flight_by_id_;  // by id
  std::size_t in_flight_bytes_ = 0;                          // of these
  std::vector<NodeId> suspects_;                             // since the last turn
  std::uint64_t next_request_id_;
  SteadyTime retry_at_{};  // after a refusal
};

}  // namespace cc::consensus
