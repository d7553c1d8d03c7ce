// Builds the user directory, against which requests are checked, from the state.
#pragma once

#include <string>
#include <vector>

#include "server/identity/user_directory.h"
#include "store/state/state.h"

namespace cc::service {

// Shares unchanged parts with `previous`, if given, so that they can be compared by pointer.
identity::UserDirectoryPtr make_user_directory(state::IdentityData identity_data, identity::AuthPolicy policy,
                                               const identity::UserDirectoryPtr& previous = nullptr);

// Returns a new directory with `update` applied. `previous` may be null only for a full update.
identity::UserDirectoryPtr update_user_directory(state::IdentityUpdate update, const identity::AuthPolicy& policy,
                                                 const identity::UserDirectoryPtr& previous);

identity::RevokedTokens to_revoked_tokens(const std::vector<state::RevokedToken>& tokens);

}  // namespace cc::service
