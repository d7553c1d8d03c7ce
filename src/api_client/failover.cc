#include "api_client/failover.h"

#include <algorithm>
#include <cstdint>

#include "base/text/text.h"

namespace cc::api_client {
namespace {

// A single address may be that of a load balancer, usually with three nodes behind it.
constexpr std::size_t kSingleEndpointAttempts = 3;
constexpr std::chrono::seconds kSearchInterval{5}, kStaleGracePeriod{10};
constexpr std::uint64_t kMaxRetryAfterSeconds = 60;

}  // namespace

bool is_stale_response(const http::ClientResponse& response) {
  return response.header("X-Config-Stale") == "true";
}

std::optional<Revision> response_revision(const http::ClientResponse& response) {
  const auto revision = parse_uint(response.header("X-Config-Revision"), "X-Config-Revision");
  return revision ? std::optional<Revision>(*revision) : std::nullopt;
}

ServerFailover::ResponseResult ServerFailover::send(RequestKind kind, std::size_t server_count,
                                                    const ConnectionCallbacks& connection) {
  const std::size_t max_attempts =
      server_count == 1 && kind != RequestKind::write ? kSingleEndpointAttempts : server_count;
  std::optional<http::ClientResponse> stale;
  std::size_t stale_server = 0;
  std::optional<ResponseResult> failure;
  retry_at_ = {};
  for (std::size_t attempt = 1;; ++attempt) {
    ResponseResult response = connection.send(stale.has_value());
    if (response) record_retry_after(*response);
    ++failed_attempts_;
    if (connection.should_fail_over(response)) {
      if (response || !failure || !failure->has_value()) failure = std::move(response);
    } else if (!response) {
      if (!stale) return response;
    } else if (const bool succeeded = response->status < 400; !is_stale_response(*response)) {
      if (succeeded) retry_at_ = {};
      record_fresh_response();
      return response;
    } else if (succeeded && kind == RequestKind::write) {
      retry_at_ = {};
      return response;
    } else if (succeeded && kind == RequestKind::long_poll) {
      retry_at_ = {};
      record_stale_response(max_attempts);
      switch_server(connection);
      return response;
    } else if (!stale || response_revision(*response) > response_revision(*stale)) {
      stale = *std::move(response);
      stale_server = current_server_index(server_count);
      if (now_() < next_search_at_) break;
    }
    if (attempt >= (stale ? max_attempts : server_count)) break;
    switch_server(connection);
  }
  if (!stale) {
    switch_server(connection);
    return *std::move(failure);
  }
  if (current_server_index(server_count) != stale_server) {
    connection.close();
    current_server_index_ = stale_server;
  }
  if (now_() >= next_search_at_) next_search_at_ = now_() + kSearchInterval;
  if (stale->status < 400) retry_at_ = {};
  record_stale_response(max_attempts);
  return *std::move(stale);
}

void ServerFailover::switch_server(const ConnectionCallbacks& connection) {
  connection.close();
  ++current_server_index_;
}

std::chrono::milliseconds ServerFailover::retry_after() const {
  const SteadyTime now = now_();
  return std::chrono::ceil<std::chrono::milliseconds>(std::max(retry_at_, now) - now);
}

void ServerFailover::record_fresh_response() {
  has_seen_fresh_ = true;
  stale_since_.reset();
  failed_attempts_ = 0;
  next_search_at_ = {};
  if (std::exchange(has_reported_stale_, false)) on_stale_(false);
}

void ServerFailover::record_stale_response(std::size_t max_attempts) {
  if (!stale_since_) stale_since_ = now_();
  if (failed_attempts_ < max_attempts || (has_seen_fresh_ && now_() < *stale_since_ + kStaleGracePeriod)) return;
  if (!std::exchange(has_reported_stale_, true)) on_stale_(true);
}

void ServerFailover::record_retry_after(const http::ClientResponse& response) {
  const auto seconds = parse_uint(response.header("Retry-After"), "Retry-After");
  if (!seconds) return;
  const std::chrono::seconds wait(static_cast<std::int64_t>(std::min(*seconds, kMaxRetryAfterSeconds)));
  retry_at_ = std::max<SteadyTime>(retry_at_, now_() + wait);
}

}  // namespace cc::api_client
