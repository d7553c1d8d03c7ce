#include "server/node/schedule.h"

#include <algorithm>

#include "base/async/interruptible_sleep.h"

namespace cc::node {

Result<> sleep_until_due(const backup::Cron& cron, Wall since, const Clock& clock, const std::stop_token& stop,
                         const std::function<bool()>& early) {
  constexpr std::chrono::milliseconds kLookAgain = std::chrono::seconds(1);  // the clock may be changed meanwhile
  while (!stop.stop_requested()) {
    const Wall now = clock.wall();
    since = std::min(since, now);
    TRY(const Wall due, cron.next(since));
    if (due <= now || early()) return {};
    interruptible_sleep(std::min(std::chrono::duration_cast<std::chrono::milliseconds>(due - now), kLookAgain), stop);
  }
  return {};
}

}  // namespace cc::node
