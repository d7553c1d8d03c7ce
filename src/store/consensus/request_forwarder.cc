#include "store/consensus/request_forwarder.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

#include "base/mutex.h"
#include "store/consensus/errors.h"
#include "store/consensus/proposal_queue.h"

namespace cc::consensus {
namespace {

// The network drops messages for a node when many bytes wait. One request may be larger.
constexpr std::size_t kMaxForwardedBytes = 16u << 20, kMaxForwarded = 4096;
constexpr std::chrono::milliseconds kForwardRetryDelay{200};
constexpr std::chrono::seconds kSuspectVoterTimeout{3};

}  // namespace

RequestForwarder::RequestForwarder(CommitPipeline& pipeline, SendFunction send, std::uint64_t first_request_id)
    : pipeline_(pipeline), send_(std::move(send)), next_request_id_(first_request_id) {}

void RequestForwarder::enqueue(std::string payload, SteadyTime deadline, ResponseCallback on_response) {
  const MutexLock lock(mutex_);
  inbox_.push_back({.payload = std::move(payload), .deadline = deadline, .on_response = std::move(on_response)});
}

void RequestForwarder::drain_inbox() {
  const MutexLock lock(mutex_);
  std::ranges::move(std::exchange(inbox_, {}), std::back_inserter(waiting_));
}

void RequestForwarder::send_pending(const NodeId& leader, SteadyTime now) {
  drain_inbox();
  for (const NodeId& voter : std::exchange(suspects_, {})) {
    for (auto& [id, pending] : in_flight_by_id_) {
      if (pending.sent_to == voter)
        pending.deadline = std::min<SteadyTime>(pending.deadline, now + kSuspectVoterTimeout);
    }
  }
  if (leader.empty() || now < retry_at_) return;
  while (!waiting_.empty() && in_flight_by_id_.size() < kMaxForwarded && in_flight_bytes_ < kMaxForwardedBytes) {
    const std::uint64_t id = next_request_id_++;
    PendingRequest& request = in_flight_by_id_.emplace(id, std::move(waiting_.front())).first->second;
    waiting_.pop_front();
    request.sent_to = leader;
    in_flight_bytes_ += request.payload.size();
    send_(leader, encode(LeaderRequest{.kind = LeaderRequest::Kind::forward_client_request,
                                       .request_id = id,
                                       .payload = request.payload,
                                       .membership_change = {}}));
  }
}

bool RequestForwarder::try_handle_response(LeaderResponse& response, SteadyTime now) {
  auto found = in_flight_by_id_.extract(response.request_id);
  if (found.empty()) return false;
  PendingRequest& request = found.mapped();
  in_flight_bytes_ -= request.payload.size();
  if (response.result) {
    // Respond only after this node has delivered the entry, so that later local reads see it.
    pipeline_.notify_when_delivered(response.barrier_index, request.deadline,
                                    [on_response = std::move(request.on_response), outcome = std::move(response.result),
                                     index = response.barrier_index](Result<> delivered) mutable {
                                      if (!delivered)
                                        outcome = fail(annotate_proposal_error(std::move(delivered).error(), true));
                                      on_response(std::move(outcome), index);
                                    });
  } else if (response.result.error().code == Code::unavailable && is_definitely_not_applied(response.result.error())) {
    retry_at_ = now + kForwardRetryDelay;
    waiting_.push_front(std::move(request));
  } else {
    request.on_response(std::move(response.result), 0);
  }
  return true;
}

void RequestForwarder::expire_requests(SteadyTime now, const Error& error) {
  drain_inbox();
  const auto fail_if_expired = [&](PendingRequest& request, bool was_sent) {
    if (request.deadline > now) return false;
    if (was_sent) in_flight_bytes_ -= request.payload.size();
    request.on_response(fail(annotate_proposal_error(error, was_sent)), 0);
    return true;
  };
  for (auto it = waiting_.begin(); it != waiting_.end();)
    it = fail_if_expired(*it, false) ? waiting_.erase(it) : std::next(it);
  for (auto it = in_flight_by_id_.begin(); it != in_flight_by_id_.end();)
    it = fail_if_expired(it->second, true) ? in_flight_by_id_.erase(it) : std::next(it);
}

void RequestForwarder::set_handler(Log::ForwardHandler handler) {
  const MutexLock lock(mutex_);
  handler_ = std::move(handler);
}

void RequestForwarder::handle_request(const NodeId& from, const LeaderRequest& request) {
  const auto response = [this, from, id = request.request_id](Result<std::string> outcome) {
    send_(from, encode(LeaderResponse{
                    .request_id = id, .result = std::move(outcome), .barrier_index = pipeline_.delivered_index()}));
  };
  const MutexLock lock(mutex_);
  if (!handler_) return response(fail(annotate_proposal_error(errors::NoReachableLeader{}, false)));
  handler_(from, std::string(request.payload), response);
}

}  // namespace cc::consensus
