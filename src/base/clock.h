// An injectable clock, so that tests can control time. Code in src/ gets the time of day from a Clock, but may measure
// durations directly with std::chrono::steady_clock.
#pragma once

#include <atomic>
#include <chrono>

namespace cc {

using SteadyTime = std::chrono::steady_clock::time_point;            // Monotonic time, for deadlines.
using Timestamp = std::chrono::sys_time<std::chrono::milliseconds>;  // Wall time, for history, audit and display.

// Reads the real monotonic clock, which tests cannot control.
inline SteadyTime steady_now() {
  return SteadyTime::clock::now();
}

// Implementations must be thread-safe.
class Clock {
 public:
  virtual ~Clock() = default;
  virtual SteadyTime now() const = 0;
  virtual Timestamp wall_time() const = 0;
};

class SystemClock final : public Clock {
 public:
  SteadyTime now() const override;
  Timestamp wall_time() const override;
};

// A clock for tests that starts at 2026-01-01T00:00:00Z and moves only when advance() is called.
class ManualClock final : public Clock {
 public:
  SteadyTime now() const override;
  Timestamp wall_time() const override;
  void advance(std::chrono::milliseconds duration);

 private:
  std::atomic<std::int64_t> elapsed_ms_{0};
};

}  // namespace cc
