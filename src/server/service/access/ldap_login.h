// A person whom the LDAP directory has authenticated gets a user, with the groups of the account.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/async/task.h"
#include "base/result.h"
#include "contract/identity/ldap.h"
#include "server/ldap/client.h"
#include "server/service/context.h"
#include "store/proto/command.pb.h"

namespace cc::service {

// Whether the directory checks the password for this name: it is set up, and no other kind of user has the name.
bool uses_ldap(const ServiceContext& services, std::string_view user_name);

// Returns the name of the user, who exists and is enabled. The user is found by the account, so it keeps its name when
// the entry is renamed; the first login creates it, without a password. `client_id`: the address or device for which
// wrong passwords are counted. Writes the reason of a failure to the audit log. The caller gets only
// wrong_user_or_password, the errors of the lockout, or unavailable.
Task<Result<std::string>> authenticate_ldap_user(ServiceContext& services, const RequestContext& ctx, std::string name,
                                                 std::string client_id, std::string password);

// The change after which the user agrees with the active account; nothing if it does. It enables a user whom the
// directory has disabled. The state refuses it if an administrator has deleted or disabled the user meanwhile.
std::optional<log::PutUser> make_ldap_user_update(const User& user, const ldap::AuthResult& account);

// Requires the permission `manage_users` everywhere.
Task<Result<contract::LdapCheckResponse>> diagnose_ldap(ServiceContext& services, const RequestContext& ctx,
                                                        contract::LdapCheckRequest request);

}  // namespace cc::service
