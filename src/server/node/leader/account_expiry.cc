#include "server/node/leader/account_expiry.h"

#include <chrono>
#include <vector>

#include "base/async/interruptible_sleep.h"
#include "model/roles.h"
#include "server/node/logger.h"
#include "server/node/raft_future.h"
#include "store/proto/command.pb.h"

namespace cc::node {

Result<> expire_unconfirmed_accounts(const AccountExpiryDependencies& dependencies, const std::stop_token& stop) {
  TRY(const std::vector<User> users, dependencies.queries.list_users());
  for (const User& user : users) {
    const Timestamp now = dependencies.clock.wall_time();
    if (user.disabled || user.external_account.empty() || now - user.confirmed_at < kAccountConfirmationTtl) continue;
    log::Command command = make_system_command(now);
    log::PutUser& put_user = *command.mutable_put_user();
    put_user.set_name(user.name);
    put_user.set_expected_account(user.external_account);
    put_user.set_expected_confirmed_ms(user.confirmed_at.time_since_epoch().count());
    put_user.set_disabled(true);
    put_user.set_disabled_by_directory(true);
    put_user.mutable_groups();  // What the provider said about the groups expires too.
    const auto result = propose_and_wait(dependencies.log, command.SerializeAsString(), std::chrono::seconds(10), stop);
    if (result) {
      kLog.info(
          "disabled a user whose account has not been confirmed for 30 days; see config-center key list --replace",
          {{"user", user.name}});
    } else if (result.error().code != Code::conflict) {
      return fail(result.error());
    }
  }
  return {};
}

void run_account_expiry(const AccountExpiryDependencies& dependencies, const std::stop_token& stop) {
  while (!stop.stop_requested()) {
    if (const auto result = expire_unconfirmed_accounts(dependencies, stop); !result && !stop.stop_requested())
      kLog.warn("cannot disable the users whose accounts have expired; retrying", {{"reason", result.error()}});
    interruptible_sleep(std::chrono::minutes(1), stop);
  }
}

}  // namespace cc::node
