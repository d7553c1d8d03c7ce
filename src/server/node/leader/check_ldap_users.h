// Compares the users of the LDAP directory with their accounts. A user whose account is deleted, disabled or expired is
// disabled, which ends the logins and pauses the personal access keys. The others get their current groups.
//
// Only a complete answer changes a user. Each change names the revision of the user that it is based on, so the jobs of
// two leaders and a login cannot overwrite a newer one.
#pragma once

#include <chrono>
#include <stop_token>

#include "base/clock.h"
#include "server/ldap/client.h"
#include "store/consensus/log.h"
#include "store/state/queries/queries.h"

namespace cc::node {

struct LdapChecking {
  ldap::Client& client;
  consensus::Log& log;
  const state::Queries& queries;
  const Clock& clock;
  std::chrono::milliseconds interval;  // the setting ldap.check_interval
};
// Runs until a stop is requested.
void check_ldap_users(const LdapChecking& checking, const std::stop_token& stop);

}  // namespace cc::node
