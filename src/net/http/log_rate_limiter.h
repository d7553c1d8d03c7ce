#pragma once

#include <chrono>

#include "base/clock.h"

namespace cc::http {

// Throttles a warning that would otherwise repeat on every request, as with a misconfigured proxy. Not thread-safe.
class LogRateLimiter {
 public:
  // Returns true at most once every ten seconds.
  bool should_log(SteadyTime now) {
    if (now < next_log_at_) return false;
    next_log_at_ = now + std::chrono::seconds(10);
    return true;
  }

 private:
  SteadyTime next_log_at_ = SteadyTime::min();
};

}  // namespace cc::http
