#include "server/node/leader/scheduled_changes.h"

#include "base/async/interruptible_sleep.h"
#include "server/node/logger.h"
#include "server/node/raft_future.h"

namespace cc::node {
namespace {

constexpr std::chrono::milliseconds kDueChangePollInterval = std::chrono::seconds(1);

Result<> publish_due_changes(const ScheduledChangeDependencies& dependencies, const std::stop_token& stop) {
  TRY(const auto due, dependencies.queries.list_due_change_requests(dependencies.clock.wall_time()));
  for (const state::DueChangeRequest& request : due) {
    RaftFuture<void> result;
    dependencies.io_thread.publish_scheduled_change(request, result.make_completion_callback());
    TRYV(result.get(stop));
  }
  return {};
}

}  // namespace

void run_scheduled_changes(const ScheduledChangeDependencies& dependencies, const std::stop_token& stop) {
  while (!stop.stop_requested()) {
    if (const auto result = publish_due_changes(dependencies, stop); !result && !stop.stop_requested())
      kLog.warn("scheduled change requests could not be published; retrying", {{"reason", result.error()}});
    interruptible_sleep(kDueChangePollInterval, stop);
  }
}

}  // namespace cc::node
