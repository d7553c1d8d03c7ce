// Lets a node that can only poll a projection's position detect that the leader has stopped writing it.
#pragma once

#include <chrono>
#include <optional>
#include <string_view>

#include "base/clock.h"
#include "store/state/feed/change_feed.h"

namespace cc::state {

inline constexpr std::string_view kProjectionStalledMessage =
    "changes are missing, and none was written for at least 10 seconds. The status on the leader shows the reason";

// Not thread-safe.
class StallDetector {
 public:
  // Call after each poll. Returns true if the projection has lagged at the same position for kStallTimeout.
  // `is_lagging` says whether the state has changes after `position`. A projection that is catching up is not stalled,
  // however far behind it is.
  bool check_stalled(const FeedPosition& position, bool is_lagging, SteadyTime now) {
    if (!is_lagging || position != position_) behind_since_.reset();
    if (is_lagging && !behind_since_) behind_since_ = now;
    position_ = position;
    return behind_since_ && now - *behind_since_ >= kStallTimeout;
  }

 private:
  static constexpr std::chrono::seconds kStallTimeout{10};

  FeedPosition position_;
  std::optional<SteadyTime> behind_since_;  // when it was first found behind at `position_`
};

}  // namespace cc::state
