// Determines how often a projection (the archive, the edge copy) writes new releases: a few times a second, with a
// limited batch size. Many small batches would cost as much as the publishes themselves. When releases come faster than
// a projection is expected to follow, it writes rarely, to leave CPU time to the publishes, and catches up later.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

#include "base/clock.h"

namespace cc::state {

// Not thread-safe.
class ProjectionThrottle {
 public:
  static constexpr std::chrono::milliseconds kThrottledInterval{2000};
  static constexpr std::uint64_t kMaxReleasesPerSecond = 6000;  // throttling starts above this rate

  // At one batch per `normal_interval`, the caller's batch size must allow more than kMaxReleasesPerSecond.
  explicit ProjectionThrottle(std::chrono::milliseconds normal_interval) : normal_interval_(normal_interval) {}

  // Returns when the next batch may start, given the start of the current batch and the latest release at that time.
  SteadyTime schedule_next_batch(SteadyTime batch_started_at, std::uint64_t latest_release_id) {
    if (!last_sample_ || latest_release_id < last_sample_->latest_release_id) {
      last_sample_ = Sample{.time = batch_started_at, .latest_release_id = latest_release_id};
      throttled_ = false;
    }
    // Shorter measurements would be inaccurate: commits come in groups.
    if (const std::chrono::duration<double> elapsed = batch_started_at - last_sample_->time; elapsed >= kSampleWindow) {
      throttled_ = static_cast<double>(latest_release_id - last_sample_->latest_release_id) >
                   kMaxReleasesPerSecond * elapsed.count();
      last_sample_ = Sample{.time = batch_started_at, .latest_release_id = latest_release_id};
    }
    return batch_started_at + (throttled_ ? kThrottledInterval : normal_interval_);
  }

 private:
  static constexpr std::chrono::seconds kSampleWindow{1};
  struct Sample {
    SteadyTime time;
    std::uint64_t latest_release_id;
  };
  std::chrono::milliseconds normal_interval_;
  std::optional<Sample> last_sample_;
  bool throttled_ = false;
};

}  // namespace cc::state
