#include "client/failover.h"

#include <algorithm>
#include <cstdint>

#include "base/text/text.h"

namespace cc::client {
namespace {

// A single address may be that of a load balancer, usually with three nodes behind it.
constexpr std::size_t kConnectionsToOneAddress = 3;
constexpr std::chrono::seconds kSearchAgain{5}, kBrieflyStale{10};
constexpr std::uint64_t kLongestRetryAfter = 60;  // seconds

}  // namespace

bool is_stale(const http::ClientResponse& response) {
  return response.header("X-Config-Stale") == "true";
}

std::optional<Revision> revision_of(const http::ClientResponse& response) {
  const auto revision = parse_uint(response.header("X-Config-Revision"), "X-Config-Revision");
  return revision ? std::optional<Revision>(*revision) : std::nullopt;
}

Failover::Answer Failover::ask(Kind kind, std::size_t servers, const Connection& connection) {
  const std::size_t tries = servers == 1 && kind != Kind::change ? kConnectionsToOneAddress : servers;
  std::optional<http::ClientResponse> stale;
  std::size_t stale_at = 0;
  std::optional<Answer> failure;
  retry_at_ = {};
  for (std::size_t asked = 1;; ++asked) {
    Answer answer = connection.send(stale.has_value());
    if (answer) note_retry_after(*answer);
    ++tried_;
    if (connection.has_failed(answer)) {
      if (answer || !failure || !failure->has_value()) failure = std::move(answer);
    } else if (!answer) {
      if (!stale) return answer;
    } else if (const bool succeeded = answer->status < 400; !is_stale(*answer)) {
      if (succeeded) retry_at_ = {};
      note_current();
      return answer;
    } else if (succeeded && kind == Kind::change) {
      retry_at_ = {};
      return answer;
    } else if (succeeded && kind == Kind::long_poll) {
      retry_at_ = {};
      note_stale(tries);
      leave(connection);
      return answer;
    } else if (!stale || revision_of(*answer) > revision_of(*stale)) {
      stale = *std::move(answer);
      stale_at = in_use(servers);
      if (now_() < next_search_) break;
    }
    if (asked >= (stale ? tries : servers)) break;
    leave(connection);
  }
  if (!stale) {
    leave(connection);
    return *std::move(failure);
  }
  if (in_use(servers) != stale_at) {
    connection.close();
    in_use_ = stale_at;
  }
  if (now_() >= next_search_) next_search_ = now_() + kSearchAgain;
  if (stale->status < 400) retry_at_ = {};
  note_stale(tries);
  return *std::move(stale);
}

void Failover::leave(const Connection& connection) {
  connection.close();
  ++in_use_;
}

std::chrono::milliseconds Failover::retry_after() const {
  const Mono now = now_();
  return std::chrono::ceil<std::chrono::milliseconds>(std::max(retry_at_, now) - now);
}

void Failover::note_current() {
  has_had_current_ = true;
  stale_since_.reset();
  tried_ = 0;
  next_search_ = {};
  if (std::exchange(has_told_, false)) tell_(false);
}

void Failover::note_stale(std::size_t tries) {
  if (!stale_since_) stale_since_ = now_();
  if (tried_ < tries || (has_had_current_ && now_() < *stale_since_ + kBrieflyStale)) return;
  if (!std::exchange(has_told_, true)) tell_(true);
}

void Failover::note_retry_after(const http::ClientResponse& response) {
  const auto seconds = parse_uint(response.header("Retry-After"), "Retry-After");
  if (!seconds) return;
  const std::chrono::seconds wait(static_cast<std::int64_t>(std::min(*seconds, kLongestRetryAfter)));
  retry_at_ = std::max<Mono>(retry_at_, now_() + wait);
}

}  // namespace cc::client
