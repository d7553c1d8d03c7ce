// Clocks as an interface, so that tests control the time. No other code in src/ reads the system time; durations may be
// measured with std::chrono::steady_clock.
#pragma once

#include <atomic>
#include <chrono>

namespace cc {

using SteadyTime = std::chrono::steady_clock::time_point;            // deadlines
using Timestamp = std::chrono::sys_time<std::chrono::milliseconds>;  // history, audit, times shown to users

// Thread-safe.
inline SteadyTime steady_now() {
  return SteadyTime::clock::now();
}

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

// Advances only by advance(). Starts at 2026-01-01T00:00:00Z.
class ManualClock final : public Clock {
 public:
  SteadyTime now() const override;
  Timestamp wall_time() const override;
  void advance(std::chrono::milliseconds duration);

 private:
  std::atomic<std::int64_t> elapsed_ms_{0};
};

}  // namespace cc
