#include "server/service/cluster/recent_metrics.h"

#include <algorithm>

namespace cc::service {

void RecentMetrics::add(Timestamp now, const Sample& sample) {
  const std::lock_guard lock(mutex_);
  ring_.at(count_++ % kMaxSamples) = sample;
  last_sample_at_ = now;
}

RecentMetrics::Window RecentMetrics::read(std::size_t max_samples) const {
  const std::lock_guard lock(mutex_);
  const std::size_t count = std::min({max_samples, count_, kMaxSamples});
  Window recent{.start = last_sample_at_ - kSampleInterval * (count == 0 ? 0 : count - 1), .samples = {}};
  recent.samples.reserve(count);
  for (std::size_t i = count_ - count; i < count_; ++i)
    recent.samples.push_back(ring_.at(i % kMaxSamples));
  return recent;
}

}  // namespace cc::service
