#include "server/node/redis_limit_sync.h"

#include <utility>

#include <fmt/format.h>

#include "base/crypto/crypto.h"

namespace cc::node {
namespace {

using namespace std::chrono_literals;
using std::chrono::milliseconds;

constexpr auto kRevoked = "revoked", kLocked = "locked";
// Longer than the rate limiter remembers requests.
constexpr milliseconds kRequestCounterTtl = 1min;

std::string failure_counter_key(const std::string& subject) {
  return "failures:" + subject;
}

}  // namespace

RedisLimitSync::RedisLimitSync(const redis::ConnectOptions& redis, const Settings& settings,
                               identity::LoginLockout& lockout, service::RateLimiterRegistry& rate_limiters,
                               std::function<void(const identity::RevokedTokens&)> on_revoked, const Clock& clock)
    : lockout_(lockout),
      rate_limiters_(rate_limiters),
      on_revoked_(std::move(on_revoked)),
      clock_(clock),
      counters_(redis, {settings.cache.key_prefix},
                {{.name = kRevoked, .max_ttl = settings.security.jwt_expiration},
                 {.name = kLocked, .max_ttl = settings.security.login_lock}},
                {.on_before_sync = [this] { sync_request_counts(); },
                 .on_broadcast = [this](const redis::Broadcast& notice) { on_redis_notice(notice); }},
                clock) {
  lockout_.set_listener(
      {.on_failure = [this](const std::string& subject, milliseconds ttl,
                            bool fixed_window) { on_login_failed(subject, ttl, fixed_window); },
       .on_reset = [this](const std::string& subject) { counters_.reset_counter(failure_counter_key(subject)); },
       .on_lock =
           [this](const std::string& subject, milliseconds remaining) {
             counters_.broadcast({.topic = kLocked, .subject = subject, .expires_at = clock_.wall_time() + remaining});
           }});
}

void RedisLimitSync::broadcast_revocations(const identity::RevokedTokens& revoked) {
  for (const auto& [token, expires] : revoked)
    counters_.broadcast({.topic = kRevoked, .subject = token, .expires_at = expires});
}

void RedisLimitSync::on_login_failed(const std::string& subject, milliseconds ttl, bool fixed_window) {
  counters_.increment_counter(failure_counter_key(subject), 1, ttl, fixed_window,
                              [this, subject](std::uint64_t total) { lockout_.set_failure_count(subject, total); });
}

void RedisLimitSync::sync_request_counts() {
  rate_limiters_.for_each(
      [this](const std::string& name, service::RateLimiter& limiter) { sync_request_count(name, limiter); });
  std::erase_if(last_samples_,
                [now = clock_.now()](const auto& entry) { return now - entry.second.sampled_at > kRequestCounterTtl; });
}

void RedisLimitSync::sync_request_count(const std::string& limiter_name, service::RateLimiter& limiter) {
  const std::uint64_t admitted = limiter.take_admitted_count();
  if (admitted == 0) return;
  counters_.increment_counter(
      "requests:" + sha256_hex(limiter_name), admitted, kRequestCounterTtl, false,
      [this, limiter_name, admitted](std::uint64_t total) {
        const SteadyTime now = clock_.now();
        const auto [it, is_new] =
            last_samples_.try_emplace(limiter_name, CounterSample{.total = total, .sampled_at = now});
        const CounterSample before = std::exchange(it->second, {.total = total, .sampled_at = now});
        if (is_new || total < before.total + admitted) return;
        rate_limiters_.add_remote_requests(limiter_name, total - before.total - admitted, before.sampled_at);
      });
}

void RedisLimitSync::on_redis_notice(const redis::Broadcast& notice) {
  const auto remaining = notice.expires_at - clock_.wall_time();
  if (remaining <= 0ms) return;
  if (notice.topic == kRevoked) return on_revoked_({{notice.subject, notice.expires_at}});
  lockout_.apply_remote_lock(notice.subject, remaining);
}

}  // namespace cc::node
