// Waits for a scheduled time, also if the clock of the machine is wrong for a while.
#pragma once

#include <functional>
#include <stop_token>

#include "base/clock.h"
#include "base/result.h"
#include "server/backup/cron.h"

namespace cc::node {

// Sleeps until the first scheduled time after `last_run_at`, or until `should_wake_early` returns true or `stop` is
// requested. Polls once a second. A `last_run_at` in the future means that the clock was ahead, so the next time is
// computed from now instead. Fails with invalid_argument if the schedule never fires.
Result<> sleep_until_due(
    const backup::CronSchedule& cron, Timestamp last_run_at, const Clock& clock, const std::stop_token& stop,
    const std::function<bool()>& should_wake_early = [] { return false; });

}  // namespace cc::node
