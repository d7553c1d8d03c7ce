// What happens to everything that depends on a user or an access key when that ends:
//
//                                   deleted, revoked    disabled
//   logins, watches, streams        ended               ended
//   keys for pipelines              ended               paused
//   keys of applications            kept                kept
//   subscriptions                   paused              paused
//   subscriptions for refreshes     kept                kept
//   scheduled publishes             ended               ended
//   approvals                       ended               paused
//   automatic gray steps            paused              paused
//
// What running applications need is kept. A pause is not stored: it follows from the state of the user.
#pragma once

#include <string>

#include "state/apply/apply_context.h"

namespace cc::state {

enum class UserEnd { disabled, deleted };

// Both add the dependents to the outcome. They must be called after the audit record of the change was written.
void end_dependents_of_user(ApplyContext& context, const std::string& user, UserEnd end);
void end_dependents_of_key(ApplyContext& context, const std::string& id);

// For a user who is enabled again.
void resume_dependents_of_user(ApplyContext& context, const std::string& user);

}  // namespace cc::state
