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

std::string_view to_string(MemberType type) noexcept {
  switch (type) {
    case MemberType::voter:
      return "voter";
    case MemberType::observer:
      return "observer";
    case MemberType::joining:
      return "joining";
  }
  return "voter";
}

std::string_view to_string(PendingWork::Kind kind) noexcept {
  switch (kind) {
    case PendingWork::Kind::write:
      return "write";
    case PendingWork::Kind::apply:
      return "apply";
    case PendingWork::Kind::commit:
      return "commit";
  }
  return "write";
}

Log::Log(std::unique_ptr<LogThread> thread) : thread_(std::move(thread)), replica_(thread_->replica()) {}

Result<std::unique_ptr<Log>> Log::open(Options options, StateMachine& state_machine, LogCallbacks callbacks) {
  if (options.node_id.empty()) return fail(errors::RaftNodeIdNotSet{});
  if (options.heartbeat_interval.count() < 1 || options.heartbeat_interval >= options.election_timeout) {
    return fail(errors::RaftHeartbeatTooLong{.interval = format_duration(options.heartbeat_interval),
                                             .timeout = format_duration(options.election_timeout)});
  }
  if (!options.initial_peers.empty() &&
      std::ranges::find(options.initial_peers, options.node_id, &Peer::id) == options.initial_peers.end()) {
    return fail(errors::RaftPeersMissingThisNode{.node = options.node_id.text()});
  }
  cc_raft_set_panic_hook([](const char* message) { kLog.error("raft-rs failed", {{"reason", message}}); });
  TRY(LogDirectory directory, LogDirectory::open(options.directory, options.node_id));
  auto thread =
      std::make_unique<LogThread>(std::move(options), state_machine, std::move(callbacks), std::move(directory));
  TRYV(thread->start());
  return std::unique_ptr<Log>(new Log(std::move(thread)));
}

Log::~Log() = default;

void Log::propose(std::string command, Timeout timeout, ResponseCallback on_response) {
  command += replica_.proposer_field();
  replica_.propose(command, timeout, std::move(on_response));
}

void Log::read_barrier(Timeout timeout, DoneCallback callback) {
  replica_.read_barrier(timeout, std::move(callback));
}

bool Log::is_single_node() const noexcept {
  return replica_.is_single_node();
}

bool Log::is_observer() const noexcept {
  return replica_.is_observer();
}

void Log::forward_request(std::string request, Timeout timeout, ResponseCallback on_response) {
  replica_.forward_request(std::move(request), timeout, std::move(on_response));
}

void Log::set_forward_handler(ForwardHandler handler) {
  replica_.set_forward_handler(std::move(handler));
}

bool Log::is_local_read_stale() const noexcept {
  return replica_.is_local_read_stale();
}

Index Log::delivered_index() const noexcept {
  return replica_.delivered_index();
}

Index Log::site_propagated_index() const noexcept {
  return replica_.propagation_tracker().site_propagated_index();
}

void Log::notify_when_propagated(Index index, std::move_only_function<void()> callback) {
  replica_.propagation_tracker().notify_when_reached(index, std::move(callback));
}

void Log::change_membership(MembershipChange change, Timeout timeout, DoneCallback callback) {
  replica_.change_membership(std::move(change), timeout, std::move(callback));
}

void Log::query_peer(PeerQuery query, Timeout timeout, ResponseCallback on_response) {
  replica_.query_peer(std::move(query), timeout, std::move(on_response));
}

void Log::set_query_handler(QueryHandler handler) {
  replica_.set_query_handler(std::move(handler));
}

void Log::flush(DoneCallback callback) {
  replica_.flush(std::move(callback));
}

Result<> Log::flush(std::chrono::milliseconds timeout) {
  if (replica_.is_flushed()) return {};
  const auto flushed = std::make_shared<std::promise<Result<>>>();
  auto outcome = flushed->get_future();
  flush([flushed](Result<> result) { flushed->set_value(std::move(result)); });
  if (outcome.wait_for(timeout) != std::future_status::ready) {
    return fail(errors::StateFlushTimedOut{.timeout = format_duration(timeout)});
  }
  return outcome.get();
}

Result<> Log::reload_tls() {
  Network* const network = thread_->network();
  return network != nullptr ? network->reload_tls() : Result<>();
}

std::optional<Timestamp> Log::certificate_expiry() const {
  const Network* const network = thread_->network();
  return network != nullptr ? network->certificate_expiry() : std::nullopt;
}

Status Log::status() const {
  return replica_.status();
}

void Log::request_snapshot() {
  replica_.request_snapshot();
}

}  // namespace cc::consensus
