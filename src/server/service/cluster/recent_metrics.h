// Metrics of this node for charts of the last hour, without Prometheus. A ring buffer in memory. Thread-safe.
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <mutex>
#include <vector>

#include "base/clock.h"
#include "contract/cluster/metrics.h"

namespace cc::service {

// Thread-safe.
class RecentMetrics {
 public:
  static constexpr std::chrono::seconds kStep{10};
  static constexpr std::size_t kMax = 360;  // number of samples: one hour
  // In the order of contract::kMetricSeries. NaN: not measured, such as the latency without requests.
  using Sample = std::array<float, contract::kMetricSeries.size()>;

  // The measurements of the last kStep.
  void add(Wall now, const Sample& sample);

  struct Recent {
    Wall start{};                 // time of the first sample; the others follow at intervals of kStep
    std::vector<Sample> samples;  // oldest first
  };
  // The newest samples, `max` at most.
  Recent read(std::size_t max) const;

 private:
  mutable std::mutex mutex_;
  std::array<Sample, kMax> ring_{};  // guarded by mutex_, like all members below
  std::size_t count_ = 0;            // number of samples that were added
  Wall newest_{};
};

}  // namespace cc::service
