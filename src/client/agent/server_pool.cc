#include "client/agent/server_pool.h"

#include <random>
#include <utility>

#include "client/agent/errors.h"
#include "client/agent/logger.h"
#include "client/changes.h"

namespace cc::agent {
namespace {

void log_staleness(bool all_stale) {
  if (!all_stale) return log.info("a server is current again");
  log.warn("all servers that respond are stale; the configs may be out of date");
}

// Without a response, the certificate of this server can be invalid, and that of the next one valid.
bool is_failure_of_server(const client::Failover::Answer& answer) {
  return !answer || (answer->status >= 400 && is_temporary(http::error_of(*answer)));
}

}  // namespace

bool is_temporary(const Error& error) {
  return error.code == Code::unavailable || error.code == Code::timeout || error.code == Code::exhausted ||
         error.code == Code::internal || error.code == Code::corruption;
}

ServerPool::ServerPool(ServerOptions options) : ServerPool(std::move(options), log_staleness) {}

ServerPool::ServerPool(ServerOptions options, client::Failover::TellStale tell_stale)
    : options_(std::move(options)), failover_(std::random_device()(), std::move(tell_stale)) {}

Result<http::Client*> ServerPool::connection() {
  if (client_) return &*client_;
  TRY(http::Client made, http::Client::make({.url = options_.urls[failover_.in_use(options_.urls.size())],
                                             .current_bearer = options_.token,
                                             .ca_file = options_.ca_file,
                                             .cert_file = options_.cert_file,
                                             .key_file = options_.key_file,
                                             .timeout = options_.timeout,
                                             .headers = options_.instance_headers}));
  const std::scoped_lock lock(mutex_);
  if (interrupted_) return fail(errors::AgentStopped{});
  return &client_.emplace(std::move(made));
}

void ServerPool::disconnect() {
  if (on_disconnect_) on_disconnect_();
  const std::scoped_lock lock(mutex_);
  client_.reset();
}

void ServerPool::interrupt() {
  const std::scoped_lock lock(mutex_);
  interrupted_ = true;
  if (client_) client_->interrupt();
}

Result<http::ClientResponse> ServerPool::ask(http::ClientRequest request) {
  request.headers.emplace_back("User-Agent", options_.user_agent);
  using client::Failover;
  const auto send = [&](bool) -> Failover::Answer {
    TRY(http::Client* const to, connection());
    return to->send(request);
  };
  TRY(http::ClientResponse answer,
      failover_.ask(request.wait.count() == 0 ? Failover::Kind::read : Failover::Kind::long_poll, options_.urls.size(),
                    {.send = send, .close = [this] { disconnect(); }, .has_failed = is_failure_of_server}));
  if (answer.status >= 400) return fail(client::doubt_stale_refusal(answer, http::error_of(answer)));
  return answer;
}

}  // namespace cc::agent
