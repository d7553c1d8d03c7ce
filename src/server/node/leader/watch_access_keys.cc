#include "server/node/leader/watch_access_keys.h"

#include <chrono>
#include <cstddef>

#include "base/async/interruptible_sleep.h"
#include "model/roles.h"
#include "server/node/leader/wait_for_log.h"
#include "server/node/logger.h"
#include "store/proto/command.pb.h"

namespace cc::node {
namespace {

Result<> propose_about_keys(const KeyWatching& watching, const log::Command& command, const std::stop_token& stop) {
  return propose_and_wait(watching.log, command.SerializeAsString(), std::chrono::seconds(10), stop);
}

Result<> store_key_uses(const KeyWatching& watching, const std::vector<state::KeyTimes>& keys,
                        const std::stop_token& stop) {
  std::vector<std::string> ids;
  ids.reserve(keys.size());
  for (const state::KeyTimes& key : keys)
    ids.push_back(key.id);
  const std::vector<Wall> used = watching.survey_uses(ids);
  // All new uses are stored together, so that they are next due together.
  log::Command command = system_command(watching.clock.wall());
  bool is_due = false;
  for (std::size_t i = 0; i < keys.size(); ++i) {
    if (used[i] <= keys[i].last_used) continue;
    is_due = is_due || used[i] - keys[i].last_used >= std::chrono::hours(1);
    log::RecordKeyUses::Use& use = *command.mutable_record_key_uses()->add_uses();
    use.set_id(keys[i].id);
    use.set_time_ms(used[i].time_since_epoch().count());
  }
  return is_due ? propose_about_keys(watching, command, stop) : Result<>();
}

}  // namespace

Result<> check_access_keys(const KeyWatching& watching, const std::stop_token& stop) {
  const Wall now = watching.clock.wall();
  TRY(const std::vector<state::KeyTimes> keys, watching.queries.key_times(now));
  TRYV(store_key_uses(watching, keys, stop));
  for (const state::KeyTimes& key : keys) {
    if (key.warned || !expires_soon(key.created, key.expires, now)) continue;
    log::Command command = system_command(watching.clock.wall());
    command.mutable_warn_of_key_expiry()->set_id(key.id);
    TRYV(propose_about_keys(watching, command, stop));
  }
  return {};
}

void watch_access_keys(const KeyWatching& watching, const std::stop_token& stop) {
  for (;;) {
    interruptible_sleep(std::chrono::minutes(1), stop);
    if (stop.stop_requested()) return;
    if (const auto done = check_access_keys(watching, stop); !done && !stop.stop_requested())
      kLog.warn("the times of access keys could not be stored; retrying", {{"reason", done.error()}});
  }
}

}  // namespace cc::node
