#include "store/consensus/log.h"

#include <algorithm>
#include <future>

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

std::string_view to_string(UnfinishedWork::Kind kind) noexcept {
  switch (kind) {
    case UnfinishedWork::Kind::write:
      return "write";
    case UnfinishedWork::Kind::apply:
      return "apply";
    case UnfinishedWork::Kind::commit:
      return "commit";
  }
  return "write";
}

Log::Log(std::unique_ptr<LogThread> thread) : thread_(std::move(thread)), replica_(thread_->replica()) {}

Result<std::unique_ptr<Log>> Log::open(Options options, StateMachine& machine, LogCallbacks callbacks) {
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
  auto thread = std::make_unique<LogThread>(std::move(options), machine, std::move(callbacks), std::move(folder));
  TRYV(thread->start());
  return std::unique_ptr<Log>(new Log(std::move(thread)));
}

Log::~Log() = default;

void Log::propose(std::string command, Timeout timeout, Answer answer) {
  command += replica_.stamp();
  replica_.propose(command, timeout, std::move(answer));
}

void Log::read_barrier(Timeout timeout, Then then) {
  replica_.read_barrier(timeout, std::move(then));
}

bool Log::alone() const noexcept {
  return replica_.alone();
}

bool Log::observes() const noexcept {
  return replica_.observes();
}

void Log::forward(std::string request, Timeout timeout, Answer answer) {
  replica_.forward(std::move(request), timeout, std::move(answer));
}

void Log::handle_forwarded(ForwardHandler handler) {
  replica_.handle_forwarded(std::move(handler));
}

bool Log::stale() const noexcept {
  return replica_.stale();
}

Index Log::delivered() const noexcept {
  return replica_.delivered();
}

Index Log::settled() const noexcept {
  return replica_.settled().get();
}

void Log::when_settled(Index index, std::move_only_function<void()> then) {
  replica_.settled().when_reached(index, std::move(then));
}

void Log::change(Change change, Timeout timeout, Then then) {
  replica_.change(std::move(change), timeout, std::move(then));
}

void Log::call(PeerQuestion question, Timeout timeout, Answer answer) {
  replica_.call(std::move(question), timeout, std::move(answer));
}

void Log::answer_calls(Responder responder) {
  replica_.answer_calls(std::move(responder));
}

void Log::flush(Then then) {
  replica_.flush(std::move(then));
}

Result<> Log::flush(std::chrono::milliseconds timeout) {
  if (replica_.flushed()) return {};
  const auto flushed = std::make_shared<std::promise<Result<>>>();
  auto outcome = flushed->get_future();
  flush([flushed](Result<> how) { flushed->set_value(std::move(how)); });
  if (outcome.wait_for(timeout) != std::future_status::ready) {
    return fail(errors::StateFlushTimedOut{.timeout = format_duration(timeout)});
  }
  return outcome.get();
}

Result<> Log::reload_tls() {
  Network* const network = thread_->network();
  return network != nullptr ? network->reload_tls() : Result<>();
}

std::optional<Wall> Log::certificate_expires() const {
  const Network* const network = thread_->network();
  return network != nullptr ? network->certificate_expires() : std::nullopt;
}

Status Log::status() const {
  return replica_.status();
}

void Log::snapshot_now() {
  replica_.snapshot_now();
}

}  // namespace cc::consensus
