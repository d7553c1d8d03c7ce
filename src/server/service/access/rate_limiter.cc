#include "server/service/access/rate_limiter.h"

#include <algorithm>
#include <utility>
#include <vector>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/mutex.h"
#include "server/identity/ip_address.h"
#include "server/service/access/errors.h"

namespace cc::service {
namespace {

constexpr std::int64_t kNanosPerSecond = 1'000'000'000;
constexpr std::int64_t kBurstNanos = 2 * kNanosPerSecond;  // the maximum burst contains the requests of this time

std::int64_t to_steady_nanos(SteadyTime time) {
  return std::chrono::duration_cast<std::chrono::nanoseconds>(time.time_since_epoch()).count();
}

}  // namespace

Result<> RateLimiter::try_acquire(SteadyTime now) {
  const std::int64_t now_ns = to_steady_nanos(now);
  std::int64_t current = next_free_ns_.load(std::memory_order_relaxed);
  std::int64_t next = 0;
  do {
    next = std::max(current, now_ns) + interval_ns();
    if (next - now_ns > kBurstNanos) {
      const std::int64_t seconds = (next - now_ns - kBurstNanos + kNanosPerSecond - 1) / kNanosPerSecond;
      return fail(
          errors::RateLimitExceeded{.limit = requests_per_second_, .setting = setting_name_, .seconds = seconds},
          boost::json::serialize(boost::json::object{{"retry_after_seconds", seconds}}));
    }
  } while (!next_free_ns_.compare_exchange_weak(current, next, std::memory_order_relaxed));
  admitted_count_.fetch_add(1, std::memory_order_relaxed);
  return {};
}

// Counts them as if they had arrived evenly since `since`.
void RateLimiter::add_remote_requests(std::uint64_t count, SteadyTime since) {
  const std::int64_t cost = static_cast<std::int64_t>(std::min<std::uint64_t>(count, 1'000'000)) * interval_ns();
  std::int64_t current = next_free_ns_.load(std::memory_order_relaxed);
  while (!next_free_ns_.compare_exchange_weak(current, std::max(current, to_steady_nanos(since)) + cost,
                                              std::memory_order_relaxed))
    continue;
}

bool RateLimiter::is_idle(SteadyTime now) const {
  return next_free_ns_.load(std::memory_order_relaxed) <= to_steady_nanos(now);
}

RateLimiterPtr RateLimiterRegistry::user_limiter(std::string_view username) {
  return find_or_create(fmt::format("user {}", username), limits_.per_user_rps, "limits.requests_per_user");
}

RateLimiterPtr RateLimiterRegistry::ip_limiter(std::string_view ip) {
  return find_or_create(fmt::format("network {}", identity::client_network_prefix(ip)), limits_.per_ip_rps,
                        "limits.requests_per_address");
}

RateLimiterPtr RateLimiterRegistry::find_or_create(std::string name, std::uint64_t requests_per_second,
                                                   std::string_view setting_name) {
  if (requests_per_second == 0) return nullptr;
  const MutexLock lock(mutex_);
  if (limiters_.size() >= sweep_threshold_) {
    const SteadyTime now = clock_.now();
    std::erase_if(limiters_,
                  [&](const auto& entry) { return entry.second.use_count() == 1 && entry.second->is_idle(now); });
    sweep_threshold_ = std::max<std::size_t>(1024, 2 * limiters_.size());
  }
  RateLimiterPtr& limiter = limiters_[std::move(name)];
  if (!limiter) limiter = std::make_shared<RateLimiter>(requests_per_second, setting_name);
  return limiter;
}

void RateLimiterRegistry::add_remote_requests(const std::string& limiter_key, std::uint64_t count, SteadyTime since) {
  RateLimiterPtr limiter;
  {
    const MutexLock lock(mutex_);
    const auto it = limiters_.find(limiter_key);
    if (it == limiters_.end()) return;
    limiter = it->second;
  }
  limiter->add_remote_requests(count, since);
}

void RateLimiterRegistry::for_each(const std::function<void(const std::string&, RateLimiter&)>& visitor) {
  std::vector<std::pair<std::string, RateLimiterPtr>> snapshot;
  {
    const MutexLock lock(mutex_);
    snapshot.assign(limiters_.begin(), limiters_.end());
  }
  for (const auto& [limiter_key, limiter] : snapshot)
    visitor(limiter_key, *limiter);
}

}  // namespace cc::service
