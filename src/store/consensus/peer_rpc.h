// Questions from one member to another, and their answers: Log::call(). The contents are opaque bytes.
//
// A call goes directly to a node that was heard recently, otherwise through the leader, which reaches all members.
// Without such a route it fails at once. Calls share the connections with Raft, so the bytes in flight to and from each
// node are limited, and answers are computed on a thread of their own.
//
// Log thread only, except call() and set_handler().
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/mutex.h"
#include "store/consensus/log.h"
#include "store/consensus/messages.h"

namespace boost::asio {
class thread_pool;
}  // namespace boost::asio

namespace cc::consensus {

class PeerRpc {
 public:
  static constexpr std::size_t kMaxInFlightBytes =
      2u << 20;                                          // bytes of questions and possible answers, for each connection
  static constexpr std::size_t kMaxPendingCalls = 1024;  // calls without an answer; the same for questions to this node

  using SendFunction = std::function<void(const NodeId& to, std::string bytes)>;  // any thread
  // `liveness_timeout`: a node that has sent nothing for this time is not waited for. `first_request_id`: as for
  // RequestRouter.
  PeerRpc(NodeId self, SteadyTime::duration liveness_timeout, SendFunction send, std::uint64_t first_request_id);
  ~PeerRpc();

  // Any thread. The caller then wakes the log thread.
  void call(PeerQuery query, SteadyTime deadline, Log::ResponseCallback on_response);
  void set_handler(Log::QueryHandler handler);

  void record_contact(const NodeId& node, SteadyTime now) { last_contact_[node] = now; }  // any message has arrived
  void on_disconnected(const NodeId& node) { last_contact_.erase(node); }
  // requires: `from` is a member
  void handle_request(const NodeId& from, QueryRequest request, SteadyTime now);
  void handle_response(const NodeId& from, QueryResponse response);
  // Called in each iteration of the loop: sends waiting calls, and fails those that are late or have no route.
  // `leader` may be empty.
  void process_calls(const NodeId& leader, SteadyTime now);
  // Fails all calls. Send and the responder are not called afterwards, unless there are new requests.
  void stop();

 private:
  struct Call {
    PeerQuery query;
    SteadyTime deadline;
    Log::ResponseCallback on_response;
    bool relayed = false;  // for another node: it is not passed on to a further one
    NodeId sent_to{};      // empty: not sent yet
    std::size_t reserved_bytes() const { return query.payload.size() + query.max_response_bytes; }
  };
  using CallMap = std::map<std::uint64_t, Call>;  // by id, so the oldest comes first

  void enqueue_call(Call call);
  void drain_inbox();
  bool is_alive(const NodeId& node, SteadyTime now) const;
  NodeId find_next_hop(const Call& call, const NodeId& leader, SteadyTime now) const;  // empty: there is none
  CallMap::iterator finish_call(CallMap::iterator call, std::optional<std::string> response);

  const NodeId self_;
  const SteadyTime::duration liveness_timeout_;
  const SendFunction send_;

  Mutex mutex_;
  std::vector<Call> new_calls_ GUARDED_BY(mutex_);
  Log::QueryHandler handler_ GUARDED_BY(mutex_);

  CallMap calls_;
  std::uint64_t next_request_id_;
  std::map<NodeId, SteadyTime> last_contact_;
  std::map<NodeId, std::size_t> in_flight_bytes_;           // Call::bytes() by Call::sent_to
  std::atomic<std::size_t> pending_query_count_ = 0;        // questions to this node
  std::unique_ptr<boost::asio::thread_pool> handler_pool_;  // null until the first question
};

}  // namespace cc::consensus
