// Builds the user directory, against which requests are checked, from the state.
#pragma once

#include <string>
#include <vector>

#include "server/identity/user_directory.h"
#include "store/state/state.h"

namespace cc::service {

// `before`: the previous directory, or null. Equal parts are shared with it, which makes comparing them cheap.
identity::UserDirectoryPtr make_user_directory(state::Identity identity, identity::Policy policy,
                                               const identity::UserDirectoryPtr& before = nullptr);

// requires: `before` is not null, unless the update is complete.
identity::UserDirectoryPtr update_user_directory(state::IdentityUpdate update, const identity::Policy& policy,
                                                 const identity::UserDirectoryPtr& before);

identity::RevokedTokens make_revoked(const std::vector<state::RevokedToken>& tokens);

}  // namespace cc::service
