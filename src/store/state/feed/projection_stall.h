// Detects that the leader does not write a projection, on a node that can only read its position.
#pragma once

#include <chrono>
#include <optional>
#include <string_view>

#include "base/clock.h"
#include "store/state/feed/projection_feed.h"

namespace cc::state {

inline constexpr std::string_view kStalledProjection =
    "changes are missing, and none was written for at least 10 seconds. The status on the leader shows the reason";

class ProjectionStall {
 public:
  // Call it after each check. `behind`: whether the state has changes after `at`. A projection that is catching up is
  // not stalled, however old the missing changes are.
  bool is_stalled(const FeedPosition& at, bool behind, Mono now) {
    if (!behind || at != at_) since_.reset();
    if (behind && !since_) since_ = now;
    at_ = at;
    return since_ && now - *since_ >= kLongestPause;
  }

 private:
  static constexpr std::chrono::seconds kLongestPause{10};

  FeedPosition at_;
  std::optional<Mono> since_;  // when it was first found behind at `at_`
};

}  // namespace cc::state
