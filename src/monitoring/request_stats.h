// The responses of one I/O thread, by route, method and status. Only that thread adds values; any thread can read them.
// The thread takes the lock only for a new combination.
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
  // `duration` is empty if the duration does not measure the server, as for long polls.
  void record(std::string_view route, std::string_view method, unsigned status,
              std::optional<std::chrono::nanoseconds> duration);

  using RouteMethodStatus =
      std::tuple<std::string, std::string, unsigned>;  // route ("none" when no route matched), method, status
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
  mutable Mutex mutex_;  // protects insertions while another thread reads; the owner thread reads without it
  std::map<RouteMethodStatus, std::atomic<std::uint64_t>, KeyLess> counts_;
  std::map<std::string, Histogram, std::less<>> latency_by_route_;
};

}  // namespace cc::monitoring
