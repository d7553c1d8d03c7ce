// The time limit of an operation, which can also be cancelled. Long operations check it regularly. A value;
// thread-safe.
#pragma once

#include <chrono>
#include <stop_token>

#include "base/clock.h"

namespace cc {

class Deadline {
 public:
  Deadline() = default;  // never passes
  // `clock` must outlive the deadline.
  Deadline(const Clock& clock, SteadyTime expires_at, std::stop_token stop = {});

  bool is_expired() const;
  // The longest time to wait for something: zero if the deadline has passed, a day if there is none.
  std::chrono::milliseconds remaining() const;

 private:
  const Clock* clock_ = nullptr;
  SteadyTime expires_at_ = SteadyTime::max();
  std::stop_token stop_;
};

}  // namespace cc
