#include "server/node/leader/access_key_monitor.h"

#include <chrono>
#include <cstddef>

#include "base/async/interruptible_sleep.h"
#include "model/roles.h"
#include "server/node/logger.h"
#include "server/node/raft_future.h"
#include "store/proto/command.pb.h"

namespace cc::node {
namespace {

Result<> propose_key_command(const AccessKeyMonitorDependencies& dependencies, const log::Command& command,
                             const std::stop_token& stop) {
  return propose_and_wait(dependencies.log, command.SerializeAsString(), std::chrono::seconds(10), stop);
}

Result<> store_key_usage(const AccessKeyMonitorDependencies& dependencies,
                         const std::vector<state::AccessKeyTimes>& keys, const std::stop_token& stop) {
  std::vector<std::string> ids;
  ids.reserve(keys.size());
  for (const state::AccessKeyTimes& key : keys)
    ids.push_back(key.id);
  const std::vector<Timestamp> used = dependencies.query_last_use_times(ids);
  // All new uses are stored together, so that they are next due together.
  log::Command command = make_system_command(dependencies.clock.wall_time());
  bool is_due = false;
  for (std::size_t i = 0; i < keys.size(); ++i) {
    if (used[i] <= keys[i].last_used_at) continue;
    is_due = is_due || used[i] - keys[i].last_used_at >= std::chrono::hours(1);
    log::RecordKeyUses::Use& use = *command.mutable_record_key_uses()->add_uses();
    use.set_id(keys[i].id);
    use.set_time_ms(used[i].time_since_epoch().count());
  }
  return is_due ? propose_key_command(dependencies, command, stop) : Result<>();
}

}  // namespace

Result<> run_access_key_monitor_once(const AccessKeyMonitorDependencies& dependencies, const std::stop_token& stop) {
  const Timestamp now = dependencies.clock.wall_time();
  TRY(const std::vector<state::AccessKeyTimes> keys, dependencies.queries.list_access_key_times(now));
  TRYV(store_key_usage(dependencies, keys, stop));
  for (const state::AccessKeyTimes& key : keys) {
    if (key.expiry_warning_sent || !is_expiring_soon(key.created_at, key.expires_at, now)) continue;
    log::Command command = make_system_command(dependencies.clock.wall_time());
    command.mutable_warn_key_expiry()->set_id(key.id);
    TRYV(propose_key_command(dependencies, command, stop));
  }
  return {};
}

void run_access_key_monitor(const AccessKeyMonitorDependencies& dependencies, const std::stop_token& stop) {
  for (;;) {
    interruptible_sleep(std::chrono::minutes(1), stop);
    if (stop.stop_requested()) return;
    if (const auto result = run_access_key_monitor_once(dependencies, stop); !result && !stop.stop_requested())
      kLog.warn("the times of access keys could not be stored; retrying", {{"reason", result.error()}});
  }
}

}  // namespace cc::node
