// The settings ldap.* for server/ldap.
#pragma once

#include <optional>

#include "base/result.h"
#include "server/ldap/options.h"
#include "server/node/settings/settings.h"

namespace cc::node {

// Returns nullopt if ldap.servers is unset, or on an observer without the password, which forwards logins anyway. Fails
// with invalid_argument if a required setting or the CA file is missing.
Result<std::optional<ldap::Options>> make_ldap_options(const Settings& settings);

}  // namespace cc::node
