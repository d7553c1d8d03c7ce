// Logs people in through LDAP, and keeps their users and groups in sync with the directory.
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

// Returns true if LDAP verifies the password for this name: LDAP is configured, and no non-LDAP user has the name.
bool uses_ldap(const ServiceContext& services, std::string_view user_name);

// Verifies the password and returns the name of an existing, enabled user. Users are matched by account ID, so they
// keep their name if the LDAP entry is renamed. The first login creates the user, without a password. Failures count
// against `client_id`, an IP address or device.
//
// Fails only with wrong_user_or_password, a lockout error or unavailable. The real cause goes to the audit log.
Task<Result<std::string>> authenticate_ldap_user(ServiceContext& services, const RequestContext& ctx, std::string name,
                                                 std::string client_id, std::string password);

// Returns the update that brings `user` in line with its active LDAP account, or nullopt if none is needed. It
// re-enables a user that the directory had disabled. The state rejects it if an administrator has deleted or disabled
// the user in the meantime.
std::optional<log::PutUser> make_ldap_user_update(const User& user, const ldap::AuthResult& auth_result);

// Tests each step of an LDAP login. Requires the permission `manage_users` everywhere.
Task<Result<contract::LdapCheckResponse>> diagnose_ldap(ServiceContext& services, const RequestContext& ctx,
                                                        contract::LdapCheckRequest request);

}  // namespace cc::service
