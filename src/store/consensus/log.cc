#include "store/consensus/log.h"

#include <algorithm>
#include <future>
#include <mutex>

#include "base/text/text.h"
#include "store/consensus/errors.h"
#include "store/consensus/log_thread.h"
#include "store/consensus/logger.h"

namespace cc::consensus {

std::string_view to_string(Role role) noexcept {
  switch (role) {
    case Role::unavailable:
      return "unavailable";
    case Role::follower:
      return "follower";
    case Role::candidate:
      return "candidate";
    case Role::leader:
      return "leader";
  }
  return "unavailable";
}

std::string_view to_string(Membership membership) noexcept {
  switch (membership) {
    case Membership::voter:
      return "voter";
    case Membership::observer:
      return "observer";
    case Membership::joining:
      return "joining";
  }
  return "voter";
}

Log::Log(std::unique_ptr<LogThread> thread) : thread_(std::move(thread)) {}

Result<std::unique_ptr<Log>> Log::open(Options options, StateMachine& machine, LogCallbacks observer) {
  if (options.node_id.empty()) return fail(errors::RaftNodeIdNotSet{});
  if (options.heartbeat_interval.count() < 1 || options.heartbeat_interval >= options.election_timeout) {
    return fail(errors::RaftHeartbeatTooLong{.interval = format_duration(options.heartbeat_interval),
                                             .timeout = format_duration(options.election_timeout)});
  }
  if (!options.peers.empty() && std::ranges::find(options.peers, options.node_id, &Peer::id) == options.peers.end()) {
    return fail(errors::RaftPeersLackThisNode{.node = options.node_id.text()});
  }
  cc_raft_set_panic_hook([](const char* what) { log.error("raft-rs failed", {{"reason", what}}); });
  TRY(LogFolder folder, LogFolder::open(options.directory, options.node_id));
  auto thread = std::make_unique<LogThread>(std::move(options), machine, std::move(observer), std::move(folder));
  if (auto started = thread->start(); !started) {
    thread->join();
    return std::unexpected(std::move(started).error());
  }
  return std::unique_ptr<Log>(new Log(std::move(thread)));
}

Log::~Log() {
  thread_->stop();
}

void Log::propose(std::string command, Timeout timeout, Answer answer) {
  const Mono until = std::chrono::steady_clock::now() + timeout;
  auto once_settled = [answer = std::move(answer), settled = thread_->settled](Result<std::string> outcome,
                                                                               Index index) mutable {
    if (!outcome || index <= settled->get()) return answer(std::move(outcome));
    settled->when_reached(
        index, [answer = std::move(answer), outcome = std::move(outcome)]() mutable { answer(std::move(outcome)); });
  };
  if (thread_->proposals.add(command, until, false, std::move(once_settled))) thread_->wake();
}

void Log::read_barrier(Timeout timeout, Then then) {
  thread_->leader_requests.barrier(std::chrono::steady_clock::now() + timeout, std::move(then));
  thread_->wake();
}

bool Log::alone() const noexcept {
  return thread_->alone.load(std::memory_order_relaxed);
}

bool Log::stale() const noexcept {
  return thread_->stale.load(std::memory_order_relaxed) || !thread_->current();
}

Index Log::delivered() const noexcept {
  return thread_->pipeline.delivered();
}

Index Log::settled() const noexcept {
  return thread_->settled->get();
}

void Log::when_settled(Index index, std::move_only_function<void()> then) {
  thread_->settled->when_reached(index, std::move(then));
}

void Log::change(Change change, Timeout timeout, Then then) {
  const bool adds = change.kind == Change::Kind::add || change.kind == Change::Kind::add_observer;
  if (adds && thread_->options.secret.empty()) {
    return then(fail(errors::RaftSecretNeededToAddNode{}));
  }
  thread_->leader_requests.change(std::move(change), std::chrono::steady_clock::now() + timeout, std::move(then));
  thread_->wake();
}

void Log::call(PeerQuestion question, Timeout timeout, Answer answer) {
  thread_->peer_calls.call(std::move(question), std::chrono::steady_clock::now() + timeout, std::move(answer));
  thread_->wake();
}

void Log::answer_calls(Responder responder) {
  thread_->peer_calls.answer_with(std::move(responder));
}

void Log::flush(Then then) {
  thread_->pipeline.when_flushed(std::move(then));
  thread_->wake();
}

Result<> Log::flush(std::chrono::milliseconds timeout) {
  if (thread_->pipeline.flushed()) return {};
  const auto flushed = std::make_shared<std::promise<Result<>>>();
  auto outcome = flushed->get_future();
  flush([flushed](Result<> how) { flushed->set_value(std::move(how)); });
  if (outcome.wait_for(timeout) != std::future_status::ready) {
    return fail(errors::StateFlushTimedOut{.timeout = format_duration(timeout)});
  }
  return outcome.get();
}

Result<> Log::reload_tls() {
  return thread_->reload_tls();
}

std::optional<Wall> Log::certificate_expires() const {
  return thread_->certificate_expires();
}

Status Log::status() const {
  Status status;
  {
    const std::lock_guard lock(thread_->status_mutex);
    status = thread_->status;
  }
  const auto counts = thread_->proposals.counts();
  status.proposals = counts.proposals;
  status.proposals_failed = counts.failed;
  status.pending = counts.pending;
  return status;
}

void Log::snapshot_now() {
  thread_->snapshot_wanted = true;
  thread_->wake();
}

}  // namespace cc::consensus
