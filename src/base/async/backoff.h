// Exponential backoff with jitter, from 100 ms up to 2 s, for retrying a failed server. Not thread-safe.
#pragma once

#include <algorithm>
#include <chrono>
#include <random>
#include <stop_token>

#include "base/async/interruptible_sleep.h"

namespace cc {

class Backoff {
 public:
  void reset() { next_delay_ = kInitialDelay; }
  // Blocks for 50% to 100% of the current delay, and doubles the delay. Returns early if a stop is requested.
  void sleep(const std::stop_token& stop) {
    const auto half = next_delay_ / 2;
    const std::chrono::milliseconds delay = half + half * rng_() / decltype(rng_)::max();
    next_delay_ = std::min(2 * next_delay_, kMaxDelay);
    interruptible_sleep(delay, stop);
  }

 private:
  static constexpr std::chrono::milliseconds kInitialDelay{100}, kMaxDelay{2000};
  std::chrono::milliseconds next_delay_ = kInitialDelay;
  std::minstd_rand rng_{std::random_device()()};
};

}  // namespace cc
