#include "base/clock.h"

namespace cc {

using std::chrono::milliseconds;

SteadyTime SystemClock::now() const {
  return std::chrono::steady_clock::now();
}
Timestamp SystemClock::wall_time() const {
  return std::chrono::floor<milliseconds>(std::chrono::system_clock::now());
}

SteadyTime ManualClock::now() const {
  return SteadyTime{milliseconds(elapsed_ms_.load())};
}
Timestamp ManualClock::wall_time() const {
  using namespace std::chrono_literals;
  return std::chrono::sys_days(2026y / 1 / 1) + milliseconds(elapsed_ms_.load());
}
void ManualClock::advance(milliseconds duration) {
  elapsed_ms_ += duration.count();
}

}  // namespace cc
