// Synchronizes users with their LDAP accounts. A user whose account is deleted, disabled or expired is disabled, which
// ends their logins and suspends their personal access keys. All others get their current groups, and are confirmed.
//
// A user is changed only on a complete search result. The job may overwrite a newer update from a login until its next
// round, but never re-enables a user whom an administrator has disabled.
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
  std::atomic<bool>& is_sync_failing;  // set if the last round failed; cleared when the job ends
};
// Runs until a stop is requested.
void run_ldap_user_sync(const LdapSyncDependencies& dependencies, const std::stop_token& stop);

}  // namespace cc::node
