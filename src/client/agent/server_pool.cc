#include "client/agent/server_pool.h"

#include <random>
#include <utility>

#include "client/agent/errors.h"

namespace cc::agent {

bool is_temporary(const Error& error) {
  return error.code == Code::unavailable || error.code == Code::timeout || error.code == Code::exhausted ||
         error.code == Code::internal;
}

ServerPool::ServerPool(ServerOptions options)
    : options_(std::move(options)), in_use_(std::random_device()() % options_.urls.size()) {}

Result<http::Client*> ServerPool::client() {
  if (client_) return &*client_;
  TRY(http::Client made, http::Client::make({.url = options_.urls[in_use_],
                                             .current_bearer = options_.token,
                                             .ca_file = options_.ca_file,
                                             .cert_file = options_.cert_file,
                                             .key_file = options_.key_file,
                                             .timeout = options_.timeout,
                                             .headers = http::instance_headers()}));
  const std::scoped_lock lock(mutex_);
  if (interrupted_) return fail(errors::AgentStopped{});
  return &client_.emplace(std::move(made));
}

void ServerPool::disconnect() {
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
  for (std::size_t asked = 1;; ++asked) {
    TRY(http::Client* const to, client());
    auto answer = to->send(request);
    if (answer && answer->status < 400) return answer;
    const bool answered = answer.has_value();
    Error error = answered ? http::error_of(*answer) : std::move(answer).error();
    // Without an answer, the certificate of this server can be invalid, and that of the next one valid.
    if (answered && !is_temporary(error)) return fail(std::move(error));
    disconnect();
    in_use_ = (in_use_ + 1) % options_.urls.size();
    if (asked == options_.urls.size()) return fail(std::move(error));
  }
}

}  // namespace cc::agent
