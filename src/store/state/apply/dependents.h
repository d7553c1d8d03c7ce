// What happens to everything that depends on a user or an access key when that ends:
//
//                                   deleted, revoked    disabled    the role for it is revoked
//   logins, watches, streams        ended               ended       (each read is authorized)
//   keys for pipelines              ended               paused      paused
//   delegated keys (role keys)      ended               paused      paused
//   other keys of applications      kept                kept        kept
//   subscriptions                   paused              paused      paused
//   subscriptions for refreshes     kept                kept        kept
//   pending publishes               ended               ended       paused
//   approvals                       ended               paused      paused
//   steps of changes                paused              paused      paused
//
// What administrators have set up for running applications is kept.
// A pause is not stored: it follows from the state and the grants of the user. So leaving a team or a group has the
// effect of revoking its roles.
#pragma once

#include <string>

#include "model/roles.h"
#include "model/team.h"
#include "store/state/apply/apply_context.h"

namespace cc::state {

enum class DeactivationReason { disabled, deleted };

// The report functions add the dependents to the outcome. Call them before the first write, so a dry run lists them
// too.
void add_user_dependents_to_outcome(ApplyContext& context, const std::string& user,
                                    DeactivationReason deactivation_reason);
void add_access_key_dependents_to_outcome(ApplyContext& context, const std::string& access_key_id);
void add_grant_dependents_to_outcome(ApplyContext& context, const std::string& user, const Grant& revoked_grant);
// Covers all users who lose roles through this change. For users who leave the team or stop administering it, also
// lists the roles that end with the membership, and their other direct roles for its applications.
void add_team_dependents_to_outcome(ApplyContext& context, const Team& before, const Team& after);
// Returns the latest revision among the dependents that end with the application.
Revision add_application_dependents_to_outcome(ApplyContext& context, const std::string& application);

// These end or pause the dependents as in the table above. Call them after auditing the change.
void deactivate_user_dependents(ApplyContext& context, const std::string& user, DeactivationReason deactivation_reason);
void deactivate_access_key_dependents(ApplyContext& context, const std::string& access_key_id);

// Makes the leader reload the user's subscriptions. Call it for every change that can pause or resume them.
void bump_owned_subscription_revisions(ApplyContext& context, const std::string& user);

}  // namespace cc::state
