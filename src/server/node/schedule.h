// Waits for a scheduled time, also if the clock of the machine is wrong for a while.
#pragma once

#include <functional>
#include <stop_token>

#include "base/clock.h"
#include "base/result.h"
#include "server/backup/cron.h"

namespace cc::node {

// Sleeps until the schedule is due again after its last run at `last_run_at`, or until `should_wake_early` returns true
// or a stop is requested. If the clock is before `last_run_at`, it was ahead at the last run: then the next time is
// calculated from now. Looks at the clock, and calls `should_wake_early`, each second. invalid_argument if the schedule
// has no next time.
Result<> sleep_until_due(
    const backup::CronSchedule& cron, Timestamp last_run_at, const Clock& clock, const std::stop_token& stop,
    const std::function<bool()>& should_wake_early = [] { return false; });

}  // namespace cc::node
