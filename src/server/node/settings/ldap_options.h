// The settings ldap.* for server/ldap.
#pragma once

#include <optional>

#include "base/result.h"
#include "server/ldap/options.h"
#include "server/node/settings/settings.h"

namespace cc::node {

// Nothing without ldap.servers, and for an observer without the password: it forwards logins. invalid_argument if a
// required setting or the file of CA certificates is missing.
Result<std::optional<ldap::Options>> make_ldap_options(const Settings& settings);

}  // namespace cc::node
