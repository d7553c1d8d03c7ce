// Limits the average request rate, allowing bursts of up to two seconds' worth, with the generic cell rate algorithm
// (GCRA). Requests on other nodes count as soon as they are reported.
//
// A session looks up its limiters once. After that, a request needs only atomic operations and no lock.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>

#include "base/clock.h"
#include "base/mutex.h"
#include "base/result.h"

namespace cc::service {

// The rate limit of one user or address, shared by all I/O threads of the node. Thread-safe, lock-free.
class RateLimiter {
 public:
  // `requests_per_second` must be positive. `setting_name` appears in errors, and must outlive the limiter.
  RateLimiter(std::uint64_t requests_per_second, std::string_view setting_name)
      : requests_per_second_(requests_per_second), setting_name_(setting_name) {}

  // Admits one request, or fails with exhausted and the details {"retry_after_seconds": N}. Rejected requests do not
  // count.
  Result<> try_acquire(SteadyTime now);

  // Returns true if earlier requests no longer affect the limit.
  bool is_idle(SteadyTime now) const;

  // For the exchange with other nodes: take_admitted_count() returns the number of requests that this node has admitted
  // since the last call, and add_remote_requests() adds those of other nodes.
  std::uint64_t take_admitted_count() { return admitted_count_.exchange(0, std::memory_order_relaxed); }
  void add_remote_requests(std::uint64_t count, SteadyTime since);

 private:
  std::int64_t interval_ns() const { return 1'000'000'000 / static_cast<std::int64_t>(requests_per_second_); }

  std::uint64_t requests_per_second_;
  std::string_view setting_name_;
  // GCRA's theoretical arrival time: the SteadyTime at which all admitted requests would be done at the average rate.
  // Its distance from now is the size of the current burst.
  std::atomic<std::int64_t> next_free_ns_{0};
  std::atomic<std::uint64_t> admitted_count_{0};
};
using RateLimiterPtr = std::shared_ptr<RateLimiter>;

// The rate limits of all users and addresses. Thread-safe.
class RateLimiterRegistry {
 public:
  struct Limits {
    std::uint64_t per_user_rps = 0, per_ip_rps = 0;  // requests per second; 0 means unlimited
  };
  RateLimiterRegistry(Limits limits, const Clock& clock) : limits_(limits), clock_(clock) {}

  // These return null if there is no limit.
  RateLimiterPtr user_limiter(std::string_view username);
  RateLimiterPtr ip_limiter(std::string_view ip);

  // Calls `visitor` for each recently used limiter, without holding the lock.
  void for_each(const std::function<void(const std::string& name, RateLimiter& limiter)>& visitor);
  // Adds requests that other nodes have admitted since `since`. Ignores unknown names.
  void add_remote_requests(const std::string& limiter_key, std::uint64_t count, SteadyTime since);

 private:
  RateLimiterPtr find_or_create(std::string name, std::uint64_t requests_per_second, std::string_view setting_name);

  Limits limits_;
  const Clock& clock_;
  Mutex mutex_;
  std::unordered_map<std::string, RateLimiterPtr> limiters_ GUARDED_BY(mutex_);
  std::size_t sweep_threshold_ GUARDED_BY(mutex_) = 1024;
};

}  // namespace cc::service
