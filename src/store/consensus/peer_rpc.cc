#include "store/consensus/peer_rpc.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <boost/asio/post.hpp>
#include <boost/asio/thread_pool.hpp>

#include "base/mutex.h"
#include "base/system/thread_name.h"
#include "store/consensus/errors.h"

namespace cc::consensus {
namespace {

constexpr Log::Timeout kMaxCallTimeout = std::chrono::seconds(30);

std::unexpected<Error> no_response_error(const NodeId& node) {
  return fail(errors::NodeDidNotRespond{.node = node.text()});
}

}  // namespace

PeerRpc::PeerRpc(NodeId self, SteadyTime::duration liveness_timeout, SendFunction send, std::uint64_t first_request_id)
    : self_(std::move(self)),
      liveness_timeout_(liveness_timeout),
      send_(std::move(send)),
      next_request_id_(first_request_id) {}

PeerRpc::~PeerRpc() = default;

void PeerRpc::call(PeerQuery query, SteadyTime deadline, Log::ResponseCallback on_response) {
  const MutexLock lock(mutex_);
  new_calls_.push_back({.query = std::move(query), .deadline = deadline, .on_response = std::move(on_response)});
}

void PeerRpc::set_handler(Log::QueryHandler handler) {
  const MutexLock lock(mutex_);
  handler_ = std::move(handler);
}

void PeerRpc::enqueue_call(Call call) {
  const bool too_large = std::max(call.query.payload.size(), call.query.max_response_bytes) > PeerQuery::kMaxBytes;
  if (too_large || calls_.size() >= kMaxPendingCalls)
    return call.on_response(no_response_error(call.query.target_node));
  calls_.emplace(next_request_id_++, std::move(call));
}

void PeerRpc::drain_inbox() {
  std::vector<Call> calls;
  {
    const MutexLock lock(mutex_);
    calls.swap(new_calls_);
  }
  for (Call& pending : calls)
    enqueue_call(std::move(pending));
}

bool PeerRpc::is_alive(const NodeId& node, SteadyTime now) const {
  const auto contact = last_contact_.find(node);
  return contact != last_contact_.end() && now - contact->second < liveness_timeout_;
}

NodeId PeerRpc::find_next_hop(const Call& call, const NodeId& leader, SteadyTime now) const {
  if (!call.sent_to.empty()) return is_alive(call.sent_to, now) ? call.sent_to : NodeId();
  if (is_alive(call.query.target_node, now)) return call.query.target_node;
  return !call.relayed && is_alive(leader, now) ? leader : NodeId();
}

PeerRpc::CallMap::iterator PeerRpc::finish_call(CallMap::iterator call, std::optional<std::string> response) {
  Call& done = call->second;
  if (!done.sent_to.empty()) in_flight_bytes_[done.sent_to] -= done.reserved_bytes();
  if (response && response->size() <= done.query.max_response_bytes) {
    done.on_response(*std::move(response));
  } else {
    done.on_response(no_response_error(done.query.target_node));
  }
  return calls_.erase(call);
}

void PeerRpc::process_calls(const NodeId& leader, SteadyTime now) {
  drain_inbox();
  for (auto it = calls_.begin(); it != calls_.end();) {
    Call& call = it->second;
    const NodeId next = find_next_hop(call, leader, now);
    if (next.empty() || call.deadline <= now) {
      it = finish_call(it, std::nullopt);
      continue;
    }
    if (call.sent_to.empty() && in_flight_bytes_[next] + call.reserved_bytes() <= kMaxInFlightBytes) {
      call.sent_to = next;
      in_flight_bytes_[next] += call.reserved_bytes();
      send_(next, encode(PeerQueryRequest{.request_id = it->first,
                                          .timeout = std::chrono::ceil<Log::Timeout>(call.deadline - now),
                                          .query = call.query}));
    }
    ++it;
  }
}

void PeerRpc::handle_request(const NodeId& from, PeerQueryRequest request, SteadyTime now) {
  const auto respond = [this, from, id = request.request_id,
                        max = request.query.max_response_bytes](Result<std::string> result) {
    PeerQueryResponse response{.request_id = id};
    if (result && result->size() <= std::min(max, PeerQuery::kMaxBytes)) response.payload = *std::move(result);
    send_(from, encode(response));
  };
  const SteadyTime deadline = now + std::min(request.timeout, kMaxCallTimeout);
  if (request.query.origin_node.empty()) request.query.origin_node = from;
  if (request.query.target_node != self_)
    return enqueue_call(
        {.query = std::move(request.query), .deadline = deadline, .on_response = respond, .relayed = true});

  Log::QueryHandler handler;
  {
    const MutexLock lock(mutex_);
    handler = handler_;
  }
  if (!handler || pending_query_count_ >= kMaxPendingCalls || request.query.payload.size() > PeerQuery::kMaxBytes)
    return respond(no_response_error(self_));
  if (!handler_pool_) {
    handler_pool_ = std::make_unique<boost::asio::thread_pool>(1);
    set_pool_thread_names(*handler_pool_, 1, "cc-peer-query");
  }
  ++pending_query_count_;
  boost::asio::post(*handler_pool_,
                    [this, respond, deadline, handler = std::move(handler), query = std::move(request.query)] {
                      if (std::chrono::steady_clock::now() < deadline)
                        respond(handler(query.origin_node, query.payload));
                      --pending_query_count_;
                    });
}

void PeerRpc::handle_response(const NodeId& from, PeerQueryResponse response) {
  const auto call = calls_.find(response.request_id);
  if (call != calls_.end() && call->second.sent_to == from) finish_call(call, std::move(response.payload));
}

void PeerRpc::stop() {
  handler_pool_.reset();  // Waits for the running handler, and drops the queued queries.
  drain_inbox();
  while (!calls_.empty())
    finish_call(calls_.begin(), std::nullopt);
}

}  // namespace cc::consensus
