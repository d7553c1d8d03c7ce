// Synchronizes users with their LDAP accounts. A user whose account is deleted, disabled or expired is disabled, which
// ends their logins and suspends their personal access keys. All others get their current groups, and are confirmed.
//
// A user is changed only on a complete search result. The job may overwrite a newer update from a login until its next
// round, but never re-enables a user whom an administrator has disabled.
#pragma once

#include <stop_token>

#include "server/node/leader/job_list.h"

namespace cc::node {

// Runs until a stop is requested. Sets NodeStats::is_ldap_sync_failing while the last round has failed.
// requires: context.ldap
void run_ldap_user_sync(const LeaderJobContext& context, const std::stop_token& stop);

}  // namespace cc::node
