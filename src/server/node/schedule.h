// Waits for a scheduled time, also if the clock of the machine is wrong for a while.
#pragma once

#include <functional>
#include <stop_token>

#include "base/clock.h"
#include "base/result.h"
#include "server/backup/cron.h"

namespace cc::node {

// Sleeps until the schedule is due again after its last run at `since`, or until `early` returns true or a stop is
// requested. If the clock is before `since`, it was ahead at the last run: then the next time is calculated from now.
// Looks at the clock, and calls `early`, each second. invalid_argument if the schedule has no next time.
Result<> sleep_until_due(
    const backup::Cron& cron, Wall since, const Clock& clock, const std::stop_token& stop,
    const std::function<bool()>& early = [] { return false; });

}  // namespace cc::node
