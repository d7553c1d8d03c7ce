// Determines how often a projection (the archive, the edge copy) writes new releases: a few times a second, with a
// limited batch size. Many small batches would cost as much as the publishes themselves. When releases come faster than
// a projection is expected to follow, it writes rarely, to leave CPU time to the publishes, and catches up later.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

#include "base/clock.h"

namespace cc::state {

class ProjectionThrottle {
 public:
  static constexpr std::chrono::milliseconds kThrottled{2000};
  static constexpr std::uint64_t kFollows = 6000;  // releases a second

  // `ordinary`: the normal interval between batches. The batch size must allow more than kFollows releases a second.
  explicit ProjectionThrottle(std::chrono::milliseconds ordinary) : ordinary_(ordinary) {}

  // When the next batch may begin. `began`: the start of the current batch; `newest`: the newest release at that time.
  Mono next_batch(Mono began, std::uint64_t newest) {
    if (!last_ || newest < last_->newest) {
      last_ = Seen{.at = began, .newest = newest};
      faster_ = false;
    }
    // Shorter measurements would be inaccurate: commits come in groups.
    if (const std::chrono::duration<double> apart = began - last_->at; apart >= kMeasured) {
      faster_ = static_cast<double>(newest - last_->newest) > kFollows * apart.count();
      last_ = Seen{.at = began, .newest = newest};
    }
    return began + (faster_ ? kThrottled : ordinary_);
  }

 private:
  static constexpr std::chrono::seconds kMeasured{1};
  struct Seen {
    Mono at;
    std::uint64_t newest;
  };
  std::chrono::milliseconds ordinary_;
  std::optional<Seen> last_;
  bool faster_ = false;
};

}  // namespace cc::state
