#include "store/consensus/forwarded_requests.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

#include "store/consensus/errors.h"
#include "store/consensus/proposals.h"

namespace cc::consensus {
namespace {

// The network drops messages for a node when many bytes wait. One request may be larger.
constexpr std::size_t kMaxForwardedBytes = 16u << 20, kMaxForwarded = 4096;
constexpr std::chrono::milliseconds kAfterRefusalByVoter{200};
constexpr std::chrono::seconds kForDoubtedVoter{3};

}  // namespace

ForwardedRequests::ForwardedRequests(Pipeline& pipeline, Send send, std::uint64_t first_id)
    : pipeline_(pipeline), send_(std::move(send)), next_id_(first_id) {}

void ForwardedRequests::add(std::string bytes, Mono until, Answer answer) {
  const std::lock_guard lock(mutex_);
  new_.push_back({.bytes = std::move(bytes), .until = until, .answer = std::move(answer)});
}

void ForwardedRequests::accept_new() {
  const std::lock_guard lock(mutex_);
  std::ranges::move(std::exchange(new_, {}), std::back_inserter(waiting_));
}

void ForwardedRequests::run(const NodeId& leader, Mono now) {
  accept_new();
  for (const NodeId& voter : std::exchange(doubted_, {})) {
    for (auto& [id, each] : sent_) {
      if (each.sent_to == voter) each.until = std::min<Mono>(each.until, now + kForDoubtedVoter);
    }
  }
  if (leader.empty() || now < not_before_) return;
  while (!waiting_.empty() && sent_.size() < kMaxForwarded && bytes_sent_ < kMaxForwardedBytes) {
    const std::uint64_t id = next_id_++;
    Pending& request = sent_.emplace(id, std::move(waiting_.front())).first->second;
    waiting_.pop_front();
    request.sent_to = leader;
    bytes_sent_ += request.bytes.size();
    send_(leader, encode(Request{.kind = Request::Kind::forward, .id = id, .command = request.bytes, .change_to = {}}));
  }
}

bool ForwardedRequests::take_reply(Reply& reply, Mono now) {
  auto found = sent_.extract(reply.id);
  if (found.empty()) return false;
  Pending& request = found.mapped();
  bytes_sent_ -= request.bytes.size();
  if (reply.outcome) {
    // Answered after this node has delivered the entry, so that later reads on this node see it.
    pipeline_.when_delivered(reply.index, request.until,
                             [answer = std::move(request.answer), outcome = std::move(reply.outcome),
                              index = reply.index](Result<> delivered) mutable {
                               if (!delivered) outcome = fail(with_outcome(std::move(delivered).error(), true));
                               answer(std::move(outcome), index);
                             });
  } else if (reply.outcome.error().code == Code::unavailable && nothing_was_done(reply.outcome.error())) {
    not_before_ = now + kAfterRefusalByVoter;
    waiting_.push_front(std::move(request));
  } else {
    request.answer(std::move(reply.outcome), 0);
  }
  return true;
}

void ForwardedRequests::expire(Mono now, const Error& why) {
  accept_new();
  const auto answer_if_late = [&](Pending& request, bool was_sent) {
    if (request.until > now) return false;
    if (was_sent) bytes_sent_ -= request.bytes.size();
    request.answer(fail(with_outcome(why, was_sent)), 0);
    return true;
  };
  for (auto at = waiting_.begin(); at != waiting_.end();)
    at = answer_if_late(*at, false) ? waiting_.erase(at) : std::next(at);
  for (auto at = sent_.begin(); at != sent_.end();)
    at = answer_if_late(at->second, true) ? sent_.erase(at) : std::next(at);
}

void ForwardedRequests::handle_with(Log::ForwardHandler handler) {
  const std::lock_guard lock(mutex_);
  handler_ = std::move(handler);
}

void ForwardedRequests::handle_request(const NodeId& from, const Request& request) {
  const auto reply = [this, from, id = request.id](Result<std::string> outcome) {
    send_(from, encode(Reply{.id = id, .outcome = std::move(outcome), .index = pipeline_.delivered()}));
  };
  const std::lock_guard lock(mutex_);
  if (!handler_) return reply(fail(with_outcome(errors::NoReachableLeader{}, false)));
  handler_(from, std::string(request.command), reply);
}

}  // namespace cc::consensus
