// Disables the users whose external account has not been confirmed for kAccountConfirmationTtl. Single sign-on never
// reports that a person has left, and a directory may be gone for good. Runs on the leader.
#pragma once

#include <stop_token>

#include "base/clock.h"
#include "base/result.h"
#include "store/consensus/log.h"
#include "store/state/queries/queries.h"

namespace cc::node {

// These must outlive the job.
struct AccountExpiryDependencies {
  consensus::Log& log;
  const state::Queries& queries;
  const Clock& clock;
};

// Runs one round. A user who logs in meanwhile stays enabled.
Result<> expire_unconfirmed_accounts(const AccountExpiryDependencies& dependencies, const std::stop_token& stop);

// Calls expire_unconfirmed_accounts() at once, and then once a minute until `stop` is requested.
void run_account_expiry(const AccountExpiryDependencies& dependencies, const std::stop_token& stop);

}  // namespace cc::node
