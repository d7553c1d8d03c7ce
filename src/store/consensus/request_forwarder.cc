#include "store/consensus/request_forwarder.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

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
    : pipeline_(pipeline), send_(std::move(send)), next_id_(first_request_id) {}

void RequestForwarder::enqueue(std::string bytes, SteadyTime deadline, ResponseCallback on_response) {
  const std::lock_guard lock(mutex_);
  inbox_.push_back({.bytes = std::move(bytes), .deadline = deadline, .on_response = std::move(on_response)});
}

void RequestForwarder::drain_inbox() {
  const std::lock_guard lock(mutex_);
  std::ranges::move(std::exchange(inbox_, {}), std::back_inserter(waiting_));
}

void RequestForwarder::send_pending(const NodeId& leader, SteadyTime now) {
  drain_inbox();
  for (const NodeId& voter : std::exchange(suspects_, {})) {
    for (auto& [id, pending] : sent_) {
      if (pending.sent_to == voter) pending.deadline = std::min<SteadyTime>(pending.deadline, now + kSuspectVoterTimeout);
    }
  }
  if (leader.empty() || now < not_before_) return;
  while (!waiting_.empty() && sent_.size() < kMaxForwarded && bytes_sent_ < kMaxForwardedBytes) {
    const std::uint64_t id = next_id_++;
    PendingRequest& request = sent_.emplace(id, std::move(waiting_.front())).first->second;
    waiting_.pop_front();
    request.sent_to = leader;
    bytes_sent_ += request.bytes.size();
    send_(leader, encode(LeaderRequest{.kind = LeaderRequest::Kind::forward, .id = id, .command = request.bytes, .membership_change = {}}));
  }
}

bool RequestForwarder::try_handle_reply(LeaderReply& reply, SteadyTime now) {
  auto found = sent_.extract(reply.id);
  if (found.empty()) return false;
  PendingRequest& request = found.mapped();
  bytes_sent_ -= request.bytes.size();
  if (reply.outcome) {
    // Answered after this node has delivered the entry, so that later reads on this node see it.
    pipeline_.when_delivered(reply.index, request.deadline,
                             [on_response = std::move(request.on_response), outcome = std::move(reply.outcome),
                              index = reply.index](Result<> delivered) mutable {
                               if (!delivered) outcome = fail(with_outcome_details(std::move(delivered).error(), true));
                               on_response(std::move(outcome), index);
                             });
  } else if (reply.outcome.error().code == Code::unavailable && is_definitely_not_applied(reply.outcome.error())) {
    not_before_ = now + kForwardRetryDelay;
    waiting_.push_front(std::move(request));
  } else {
    request.on_response(std::move(reply.outcome), 0);
  }
  return true;
}

void RequestForwarder::expire(SteadyTime now, const Error& error) {
  drain_inbox();
  const auto fail_if_expired = [&](PendingRequest& request, bool was_sent) {
    if (request.deadline > now) return false;
    if (was_sent) bytes_sent_ -= request.bytes.size();
    request.on_response(fail(with_outcome_details(error, was_sent)), 0);
    return true;
  };
  for (auto it = waiting_.begin(); it != waiting_.end();)
    it = fail_if_expired(*it, false) ? waiting_.erase(it) : std::next(it);
  for (auto it = sent_.begin(); it != sent_.end();)
    it = fail_if_expired(it->second, true) ? sent_.erase(it) : std::next(it);
}

void RequestForwarder::set_handler(Log::ForwardHandler handler) {
  const std::lock_guard lock(mutex_);
  handler_ = std::move(handler);
}

void RequestForwarder::handle_request(const NodeId& from, const LeaderRequest& request) {
  const auto reply = [this, from, id = request.id](Result<std::string> outcome) {
    send_(from, encode(LeaderReply{.id = id, .outcome = std::move(outcome), .index = pipeline_.delivered_index()}));
  };
  const std::lock_guard lock(mutex_);
  if (!handler_) return reply(fail(with_outcome_details(errors::NoReachableLeader{}, false)));
  handler_(from, std::string(request.command), reply);
}

}  // namespace cc::consensus
