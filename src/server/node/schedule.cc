#include "server/node/schedule.h"

#include <algorithm>

#include "base/async/interruptible_sleep.h"

namespace cc::node {

Result<> sleep_until_due(const backup::CronSchedule& cron, Timestamp last_run_at, const Clock& clock,
                         const std::stop_token& stop, const std::function<bool()>& should_wake_early) {
  constexpr std::chrono::milliseconds kPollInterval = std::chrono::seconds(1);  // the clock may be changed meanwhile
  while (!stop.stop_requested()) {
    const Timestamp now = clock.wall_time();
    last_run_at = std::min(last_run_at, now);
    TRY(const Timestamp due, cron.next_run_time(last_run_at));
    if (due <= now || should_wake_early()) return {};
    interruptible_sleep(std::min(std::chrono::duration_cast<std::chrono::milliseconds>(due - now), kPollInterval),
                        stop);
  }
  return {};
}

}  // namespace cc::node
