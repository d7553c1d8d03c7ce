#include "store/consensus/peer_calls.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <boost/asio/post.hpp>
#include <boost/asio/thread_pool.hpp>

#include "store/consensus/errors.h"

namespace cc::consensus {
namespace {

constexpr Log::Timeout kLongestCall = std::chrono::seconds(30);

std::unexpected<Error> call_not_answered(const NodeId& node) {
  return fail(errors::NodeDidNotAnswer{.node = node.text()});
}

}  // namespace

PeerCalls::PeerCalls(NodeId self, Mono::duration silence, Send send, std::uint64_t first_id)
    : self_(std::move(self)), silence_(silence), send_(std::move(send)), next_id_(first_id) {}

PeerCalls::~PeerCalls() = default;

void PeerCalls::call(PeerQuestion question, Mono until, Log::Answer answer) {
  const std::lock_guard lock(mutex_);
  new_calls_.push_back({.question = std::move(question), .until = until, .answer = std::move(answer)});
}

void PeerCalls::answer_with(Log::Responder responder) {
  const std::lock_guard lock(mutex_);
  responder_ = std::move(responder);
}

void PeerCalls::add(Call call) {
  const bool too_large = std::max(call.question.bytes.size(), call.question.max_answer_bytes) > PeerQuestion::kMaxBytes;
  if (too_large || calls_.size() >= kMaxOpen) return call.answer(call_not_answered(call.question.to));
  calls_.emplace(next_id_++, std::move(call));
}

void PeerCalls::accept_new() {
  std::vector<Call> calls;
  {
    const std::lock_guard lock(mutex_);
    calls.swap(new_calls_);
  }
  for (Call& each : calls)
    add(std::move(each));
}

bool PeerCalls::is_alive(const NodeId& node, Mono now) const {
  const auto heard = heard_.find(node);
  return heard != heard_.end() && now - heard->second < silence_;
}

NodeId PeerCalls::route_of(const Call& call, const NodeId& leader, Mono now) const {
  if (!call.sent_to.empty()) return is_alive(call.sent_to, now) ? call.sent_to : NodeId();
  if (is_alive(call.question.to, now)) return call.question.to;
  return !call.relayed && is_alive(leader, now) ? leader : NodeId();
}

PeerCalls::Calls::iterator PeerCalls::finish(Calls::iterator call, std::optional<std::string> answer) {
  Call& done = call->second;
  if (!done.sent_to.empty()) in_flight_[done.sent_to] -= done.bytes();
  if (answer && answer->size() <= done.question.max_answer_bytes) {
    done.answer(*std::move(answer));
  } else {
    done.answer(call_not_answered(done.question.to));
  }
  return calls_.erase(call);
}

void PeerCalls::run(const NodeId& leader, Mono now) {
  accept_new();
  for (auto at = calls_.begin(); at != calls_.end();) {
    Call& call = at->second;
    const NodeId next = route_of(call, leader, now);
    if (next.empty() || call.until <= now) {
      at = finish(at, std::nullopt);
      continue;
    }
    if (call.sent_to.empty() && in_flight_[next] + call.bytes() <= kWindow) {
      call.sent_to = next;
      in_flight_[next] += call.bytes();
      send_(next, encode(CallRequest{.id = at->first,
                                     .timeout = std::chrono::ceil<Log::Timeout>(call.until - now),
                                     .question = call.question}));
    }
    ++at;
  }
}

void PeerCalls::handle_request(const NodeId& from, CallRequest request, Mono now) {
  const auto respond = [this, from, id = request.id,
                        max = request.question.max_answer_bytes](Result<std::string> answer) {
    CallResponse response{.id = id};
    if (answer && answer->size() <= std::min(max, PeerQuestion::kMaxBytes)) response.answer = *std::move(answer);
    send_(from, encode(response));
  };
  const Mono until = now + std::min(request.timeout, kLongestCall);
  if (request.question.asker.empty()) request.question.asker = from;
  if (request.question.to != self_)
    return add({.question = std::move(request.question), .until = until, .answer = respond, .relayed = true});

  Log::Responder responder;
  {
    const std::lock_guard lock(mutex_);
    responder = responder_;
  }
  if (!responder || unanswered_ >= kMaxOpen || request.question.bytes.size() > PeerQuestion::kMaxBytes)
    return respond(call_not_answered(self_));
  if (!answering_) answering_ = std::make_unique<boost::asio::thread_pool>(1);
  ++unanswered_;
  boost::asio::post(*answering_,
                    [this, respond, until, responder = std::move(responder), question = std::move(request.question)] {
                      if (std::chrono::steady_clock::now() < until) respond(responder(question.asker, question.bytes));
                      --unanswered_;
                    });
}

void PeerCalls::handle_response(const NodeId& from, CallResponse response) {
  const auto call = calls_.find(response.id);
  if (call != calls_.end() && call->second.sent_to == from) finish(call, std::move(response.answer));
}

void PeerCalls::stop() {
  answering_.reset();  // waits for the running answer, and drops the others
  accept_new();
  while (!calls_.empty())
    finish(calls_.begin(), std::nullopt);
}

}  // namespace cc::consensus
