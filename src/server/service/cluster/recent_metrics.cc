#include "server/service/cluster/recent_metrics.h"

#include <algorithm>

#include "base/mutex.h"

namespace cc::service {

void RecentMetrics::add(Timestamp now, const Sample& sample) {
  const MutexLock lock(mutex_);
  ring_.at(sample_count_++ % kMaxSamples) = sample;
  last_sample_at_ = now;
}

RecentMetrics::Window RecentMetrics::latest_window(std::size_t max_samples) const {
  const MutexLock lock(mutex_);
  const std::size_t count = std::min({max_samples, sample_count_, kMaxSamples});
  Window recent{.start = last_sample_at_ - kSampleInterval * (count == 0 ? 0 : count - 1), .samples = {}};
  recent.samples.reserve(count);
  for (std::size_t i = sample_count_ - count; i < sample_count_; ++i)
    recent.samples.push_back(ring_.at(i % kMaxSamples));
  return recent;
}

}  // namespace cc::service
