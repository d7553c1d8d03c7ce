#include "agent/server_pool.h"

#include <random>
#include <utility>

#include "agent/errors.h"
#include "agent/logger.h"
#include "api_client/watch.h"
#include "base/mutex.h"

namespace cc::agent {
namespace {

void log_staleness(bool all_stale) {
  if (!all_stale) return log.info("a server is current again");
  log.warn("all servers that respond are stale; the configs may be out of date");
}

// Any transport error counts: even if this server's certificate is invalid, the next one's may be valid.
bool is_server_failure(const api_client::ServerFailover::ResponseResult& response) {
  return !response || (response->status >= 400 && is_retryable(http::parse_response_error(*response)));
}

}  // namespace

bool is_retryable(const Error& error) {
  return error.code == Code::unavailable || error.code == Code::timeout || error.code == Code::exhausted ||
         error.code == Code::internal || error.code == Code::corruption;
}

ServerPool::ServerPool(ServerPoolOptions options) : ServerPool(std::move(options), log_staleness) {}

ServerPool::ServerPool(ServerPoolOptions options, api_client::ServerFailover::StaleServersCallback on_stale)
    : options_(std::move(options)), failover_(std::random_device()(), std::move(on_stale)) {}

Result<http::Client*> ServerPool::connection() {
  if (client_) return &*client_;
  TRY(http::Client created,
      http::Client::create({.url = options_.urls[failover_.current_server_index(options_.urls.size())],
                            .token_provider = options_.token_source,
                            .ca_file = options_.ca_file,
                            .certificate_file = options_.cert_file,
                            .key_file = options_.key_file,
                            .timeout = options_.timeout,
                            .headers = options_.instance_headers}));
  const MutexLock lock(mutex_);
  if (interrupted_) return fail(errors::AgentStopped{});
  return &client_.emplace(std::move(created));
}

void ServerPool::disconnect() {
  if (on_disconnect_) on_disconnect_();
  const MutexLock lock(mutex_);
  client_.reset();
}

void ServerPool::interrupt() {
  const MutexLock lock(mutex_);
  interrupted_ = true;
  if (client_) client_->interrupt();
}

Result<http::ClientResponse> ServerPool::send(http::ClientRequest request) {
  request.headers.emplace_back("User-Agent", options_.user_agent);
  using api_client::ServerFailover;
  const auto send_once = [&](bool) -> ServerFailover::ResponseResult {
    TRY(http::Client* const http_client, connection());
    return http_client->send(request);
  };
  TRY(http::ClientResponse response,
      failover_.send(request.long_poll_timeout.count() == 0 ? ServerFailover::RequestKind::read
                                                            : ServerFailover::RequestKind::long_poll,
                     options_.urls.size(),
                     {.send = send_once, .close = [this] { disconnect(); }, .should_fail_over = is_server_failure}));
  if (response.status >= 400)
    return fail(api_client::make_auth_error_retryable_if_stale(response, http::parse_response_error(response)));
  return response;
}

}  // namespace cc::agent
