// Response counts and latencies for one I/O thread. Only that thread may call record(), which locks only for a new
// combination of route, method and status.
#pragma once

#include <atomic>
#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>

#include "base/mutex.h"
#include "monitoring/histogram.h"

namespace cc::monitoring {

class RequestStats {
 public:
  // Omit `duration` if it does not reflect server latency, as for long polls. An empty `route` is recorded as "none".
  void record(std::string_view route, std::string_view method, unsigned status,
              std::optional<std::chrono::nanoseconds> duration);

  using RouteMethodStatus = std::tuple<std::string, std::string, unsigned>;
  // Adds this object's totals to the two maps. May be called from any thread.
  void merge_into(std::map<RouteMethodStatus, std::uint64_t>& counts,
                  std::map<std::string, Histogram::Snapshot>& latency_by_route) const;

 private:
  struct KeyLess {
    using is_transparent = void;
    template <class A, class B>
    bool operator()(const A& a, const B& b) const {
      return std::tuple<std::string_view, std::string_view, unsigned>(a) <
             std::tuple<std::string_view, std::string_view, unsigned>(b);
    }
  };
  mutable Mutex mutex_;  // Guards insertions against readers on other threads. The owner reads without it.
  std::map<RouteMethodStatus, std::atomic<std::uint64_t>, KeyLess> counts_;
  std::map<std::string, Histogram, std::less<>> latency_by_route_;
};

}  // namespace cc::monitoring
