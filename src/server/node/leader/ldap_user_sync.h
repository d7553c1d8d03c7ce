// Compares the users of the LDAP directory with their accounts. A user whose account is deleted, disabled or expired is
// disabled, which ends the logins and pauses the personal access keys. The others get their current groups.
//
// Only a complete answer changes a user. A change can overwrite a newer one of a login until the next round, but never
// that of an administrator who has disabled the user.
#pragma once

#include <atomic>
#include <chrono>
#include <stop_token>

#include "base/clock.h"
#include "server/ldap/client.h"
#include "store/consensus/log.h"
#include "store/state/queries/queries.h"

namespace cc::node {

struct LdapSyncDependencies {
  ldap::Client& client;
  consensus::Log& log;
  const state::Queries& queries;
  const Clock& clock;
  std::chrono::milliseconds interval;  // the setting ldap.check_interval
  std::atomic<bool>& failing;          // gets whether the last round had an error; false when the job ends
};
// Runs until a stop is requested.
void run_ldap_user_sync(const LdapSyncDependencies& dependencies, const std::stop_token& stop);

}  // namespace cc::node
