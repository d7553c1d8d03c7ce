#include "server/service/cluster/recent_metrics.h"

#include <algorithm>

namespace cc::service {

void RecentMetrics::add(Wall now, const Sample& sample) {
  const std::lock_guard lock(mutex_);
  ring_.at(count_++ % kMax) = sample;
  newest_ = now;
}

RecentMetrics::Recent RecentMetrics::read(std::size_t max) const {
  const std::lock_guard lock(mutex_);
  const std::size_t wanted = std::min({max, count_, kMax});
  Recent recent{.start = newest_ - kStep * (wanted == 0 ? 0 : wanted - 1), .samples = {}};
  recent.samples.reserve(wanted);
  for (std::size_t i = count_ - wanted; i < count_; ++i)
    recent.samples.push_back(ring_.at(i % kMax));
  return recent;
}

}  // namespace cc::service
