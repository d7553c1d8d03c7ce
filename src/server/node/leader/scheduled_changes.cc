#include "server/node/leader/scheduled_changes.h"

#include "base/async/interruptible_sleep.h"
#include "server/node/leader/wait_for_log.h"
#include "server/node/logger.h"

namespace cc::node {
namespace {

constexpr std::chrono::milliseconds kLookForDueChanges = std::chrono::seconds(1);

Result<> publish_what_is_due(const ScheduledChanges& changes, const std::stop_token& stop) {
  TRY(const auto due, changes.queries.due_change_requests(changes.clock.wall()));
  for (const state::DueChangeRequest& each : due) {
    LogFuture<void> done;
    changes.thread.publish(each, done.callback());
    TRYV(done.get(stop));
  }
  return {};
}

}  // namespace

void publish_scheduled(const ScheduledChanges& changes, const std::stop_token& stop) {
  while (!stop.stop_requested()) {
    if (const auto done = publish_what_is_due(changes, stop); !done && !stop.stop_requested())
      kLog.warn("scheduled change requests could not be published; retrying", {{"reason", done.error()}});
    interruptible_sleep(kLookForDueChanges, stop);
  }
}

}  // namespace cc::node
