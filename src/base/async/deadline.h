// A time limit combined with a stop token, which long-running operations poll. Copyable and thread-safe.
#pragma once

#include <chrono>
#include <stop_token>

#include "base/clock.h"

namespace cc {

class Deadline {
 public:
  Deadline() = default;  // Never expires.
  // `clock` must outlive the deadline.
  Deadline(const Clock& clock, SteadyTime expires_at, std::stop_token stop = {});

  // Returns true once the time has passed or a stop has been requested.
  bool is_expired() const;
  // Returns the time left, capped at one day so that it can always be used as a timeout. Returns zero once expired.
  std::chrono::milliseconds remaining() const;

 private:
  const Clock* clock_ = nullptr;
  SteadyTime expires_at_ = SteadyTime::max();
  std::stop_token stop_;
};

}  // namespace cc
