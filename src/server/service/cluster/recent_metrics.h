// An in-memory ring buffer of this node's metrics for the last hour, for charts without Prometheus.
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <vector>

#include "base/clock.h"
#include "base/mutex.h"
#include "contract/cluster/metrics.h"

namespace cc::service {

// Thread-safe.
class RecentMetrics {
 public:
  static constexpr std::chrono::seconds kSampleInterval{10};
  static constexpr std::size_t kMaxSamples = 360;  // number of samples: one hour
  // Values are in the order of contract::kMetricSeries. NaN means not measured, such as the latency without requests.
  using Sample = std::array<float, contract::kMetricSeries.size()>;

  // Appends the measurements of the last kSampleInterval.
  void add(Timestamp now, const Sample& sample);

  struct Window {
    Timestamp start{};            // time of the first sample; the others follow at intervals of kSampleInterval
    std::vector<Sample> samples;  // oldest first
  };
  Window latest_window(std::size_t max_samples) const;

 private:
  mutable Mutex mutex_;
  std::array<Sample, kMaxSamples> ring_ GUARDED_BY(mutex_){};
  std::size_t sample_count_ GUARDED_BY(mutex_) = 0;  // number of samples that were added
  Timestamp last_sample_at_ GUARDED_BY(mutex_){};
};

}  // namespace cc::service
