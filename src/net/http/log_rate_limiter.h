// A proxy with a wrong setting causes the same warning with each request.
#pragma once

#include <chrono>

#include "base/clock.h"

namespace cc::http {

// Not thread-safe.
class LogRateLimiter {
 public:
  // True at most once in ten seconds.
  bool should_log(SteadyTime now) {
    if (now < next_log_at_) return false;
    next_log_at_ = now + std::chrono::seconds(10);
    return true;
  }

 private:
  SteadyTime next_log_at_ = SteadyTime::min();
};

}  // namespace cc::http
