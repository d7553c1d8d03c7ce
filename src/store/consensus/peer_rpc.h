// Request-response calls between members, with opaque payloads. Implements Log::query_peer().
//
// A call goes directly to a recently active node, and otherwise through the leader, which reaches all members. Without
// a route it fails immediately. Calls share their connections with Raft, so the bytes in flight per node are limited,
// and the handler runs on a dedicated thread.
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
  // The limit per connection, counting each query and its maximum response.
  static constexpr std::size_t kMaxInFlightBytes = 2u << 20;
  static constexpr std::size_t kMaxPendingCalls = 1024;  // Applies separately to outgoing and incoming calls.

  using SendFunction = std::function<void(const NodeId& to, std::string bytes)>;  // Must be thread-safe.
  // A node that is silent for `liveness_timeout` is considered down. For `first_request_id`, see RequestRouter.
  PeerRpc(NodeId self, SteadyTime::duration liveness_timeout, SendFunction send, std::uint64_t first_request_id);
  ~PeerRpc();

  // Queues a call. The caller must then wake the log thread, which runs `on_response`.
  void call(PeerQuery query, SteadyTime deadline, Log::ResponseCallback on_response);
  void set_handler(Log::QueryHandler handler);

  void record_contact(const NodeId& node, SteadyTime now) { last_contact_[node] = now; }  // Call for every message.
  void on_disconnected(const NodeId& node) { last_contact_.erase(node); }
  // requires: `from` is a member
  void handle_request(const NodeId& from, PeerQueryRequest request, SteadyTime now);
  void handle_response(const NodeId& from, PeerQueryResponse response);
  // Sends queued calls, and fails those that have expired or have no route. Call in every poll. `leader` may be empty.
  void process_calls(const NodeId& leader, SteadyTime now);
  // Fails all calls, and blocks until a running handler returns. Afterwards, only a new request can invoke the send
  // function or the handler.
  void stop();

 private:
  struct Call {
    PeerQuery query;
    SteadyTime deadline;
    Log::ResponseCallback on_response;
    bool relayed = false;  // Made on behalf of another node, so it is not relayed again.
    NodeId sent_to{};      // Empty until sent.
    std::size_t reserved_bytes() const { return query.payload.size() + query.max_response_bytes; }
  };
  using CallMap = std::map<std::uint64_t, Call>;  // by id, so the oldest comes first

  void enqueue_call(Call call);
  void drain_inbox();
  bool is_alive(const NodeId& node, SteadyTime now) const;
  NodeId find_next_hop(const Call& call, const NodeId& leader, SteadyTime now) const;  // Empty if there is no route.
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
  std::map<NodeId, std::size_t> in_flight_bytes_;           // The sum of Call::reserved_bytes() per next hop.
  std::atomic<std::size_t> pending_query_count_ = 0;        // Incoming queries that are queued or running.
  std::unique_ptr<boost::asio::thread_pool> handler_pool_;  // Created for the first incoming query.
};

}  // namespace cc::consensus
