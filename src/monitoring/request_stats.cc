#include "monitoring/request_stats.h"

#include "base/mutex.h"

namespace cc::monitoring {

void RequestStats::record(std::string_view route, std::string_view method, unsigned status,
                          std::optional<std::chrono::nanoseconds> duration) {
  if (route.empty()) route = "none";
  auto count = counts_.find(std::tuple(route, method, status));
  auto latency = latency_by_route_.find(route);
  if (count == counts_.end() || latency == latency_by_route_.end()) {
    const MutexLock lock(mutex_);
    count = counts_.try_emplace(RouteMethodStatus(route, method, status)).first;
    latency = latency_by_route_.try_emplace(std::string(route)).first;
  }
  count->second.store(count->second.load(std::memory_order_relaxed) + 1, std::memory_order_relaxed);
  if (duration) latency->second.observe(*duration);
}

void RequestStats::merge_into(std::map<RouteMethodStatus, std::uint64_t>& counts,
                              std::map<std::string, Histogram::Snapshot>& latency_by_route) const {
  const MutexLock lock(mutex_);
  for (const auto& [key, count] : counts_)
    counts[key] += count.load(std::memory_order_relaxed);
  for (const auto& [route, latency] : latency_by_route_)
    latency_by_route[route] += latency.snapshot();
}

}  // namespace cc::monitoring
