// Forwards client requests from an observer to the leader, as opaque bytes. Implements Log::forward_request().
//
// Unlike a command, a repeated request could take effect twice, so it is resent only if the voter confirms that it has
// not started it. A voter that loses leadership still responds, because its proposals go to the next leader.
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
  using SendFunction = std::function<void(NodeId to, std::string bytes)>;  // Must be thread-safe.
  using ResponseCallback = std::move_only_function<void(Result<std::string>, Index)>;
  // `pipeline` must outlive this object. For `first_request_id`, see RequestRouter.
  RequestForwarder(CommitPipeline& pipeline, SendFunction send, std::uint64_t first_request_id);

  // --- on an observer ---
  // Queues a request. The caller must then wake the log thread.
  void enqueue(std::string payload, SteadyTime deadline, ResponseCallback on_response);
  // Sends queued requests, unless `leader` is empty. Call in every poll.
  void send_pending(const NodeId& leader, SteadyTime now);
  // If `response` belongs to a forwarded request, moves from it and returns true.
  bool try_handle_response(LeaderResponse& response, SteadyTime now);
  // Shortens the deadlines of the requests sent to `voter`, because its responses may have been lost.
  void shorten_request_deadlines(const NodeId& voter) { suspects_.push_back(voter); }
  // Fails requests whose deadline has passed with `error`.
  void expire_requests(SteadyTime now, const Error& error);

  // --- on a voter ---
  void set_handler(Log::ForwardHandler handler);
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
  std::map<std::uint64_t, PendingRequest> in_flight_by_id_;
  std::size_t in_flight_bytes_ = 0;
  std::vector<NodeId> suspects_;  // Marked since the last send_pending().
  std::uint64_t next_request_id_;
  SteadyTime retry_at_{};  // Nothing is sent until then, after a rejection.
};

}  // namespace cc::consensus
