#include "server/node/leader/pending_changes.h"

#include "base/async/interruptible_sleep.h"
#include "server/node/logger.h"
#include "server/node/raft_future.h"

namespace cc::node {
namespace {

constexpr std::chrono::milliseconds kDueChangePollInterval = std::chrono::seconds(1);

Result<> publish_due_changes(const LeaderJobContext& context, const std::stop_token& stop) {
  TRY(const auto due, context.queries.list_due_changes(context.clock.wall_time()));
  // One that keeps failing must not block the others.
  Result<> outcome;
  for (const state::DueChange& change : due) {
    RaftFuture<void> result;
    context.io_thread.publish_due_change(change.number, result.make_completion_callback());
    if (Result<> published = result.get(stop); !published) outcome = std::move(published);
    if (stop.stop_requested()) break;
  }
  return outcome;
}

}  // namespace

void run_pending_changes(const LeaderJobContext& context, const std::stop_token& stop) {
  while (!stop.stop_requested()) {
    if (const auto result = publish_due_changes(context, stop); !result && !stop.stop_requested())
      kLog.warn("pending changes could not be published; retrying", {{"reason", result.error()}});
    interruptible_sleep(kDueChangePollInterval, stop);
  }
}

}  // namespace cc::node
