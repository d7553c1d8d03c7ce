// Builds the user directory, against which requests are checked, from the state.
#pragma once

#include <string>
#include <vector>

#include "server/identity/user_directory.h"
#include "store/state/state.h"

namespace cc::service {

// `previous`: the previous directory, or null. Equal parts are shared with it, which makes comparing them cheap.
identity::UserDirectoryPtr make_user_directory(state::IdentityData identity, identity::AuthPolicy policy,
                                               const identity::UserDirectoryPtr& previous = nullptr);

// requires: `previous` is not null, unless the update is complete.
identity::UserDirectoryPtr update_user_directory(state::IdentityUpdate update, const identity::AuthPolicy& policy,
                                                 const identity::UserDirectoryPtr& previous);

identity::RevokedTokens to_revoked_tokens(const std::vector<state::RevokedToken>& tokens);

}  // namespace cc::service
