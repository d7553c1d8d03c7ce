// Logging in and out, and changing passwords.
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "base/async/task.h"
#include "base/clock.h"
#include "base/result.h"
#include "contract/identity/login.h"
#include "model/audit_action.h"
#include "server/service/commit_result.h"
#include "server/service/context.h"

namespace cc::service {

// Verifies a password and issues a token. A wrong password, an unknown user and a disabled user all fail with
// unauthenticated, with the same message and timing. Fails with exhausted while the user or IP address is locked out.
// Waits in the LoginQueue and returns its errors. A node that may be stale waits briefly to catch up, then uses the
// users that it has.
//
// Attempts are audited, but unknown names are omitted, because people sometimes type their password there.
//
// If uses_ldap(), LDAP verifies the password. If ServiceSettings::allow_local_passwords is off, a stored password only
// works within an hour of a local reset.
//
// `device_token` comes from the user's earlier login on the same device. It keeps other clients at the same IP address
// from locking the user out.
Task<Result<contract::LoginResponse>> log_in(ServiceContext& services, const RequestContext& ctx, std::string username,
                                             std::string password, std::string device_token = {});

// Exchanges a code obtained in a browser (see server/identity/login_code.h) for a login, which ends
// security.jwt_expiration after the code was issued. Repeating the request returns the same login. Any invalid code is
// audited and fails with unauthenticated.
Task<Result<contract::LoginResponse>> log_in_with_code(ServiceContext& services, const RequestContext& ctx,
                                                       std::string code, std::string code_verifier);

// Issues a token and audits the login. `username` must be authenticated and in the user directory. The login ends after
// `max_lifetime`, however often it is renewed.
contract::LoginResponse issue_login_token(ServiceContext& services, const RequestContext& ctx,
                                          const std::string& username, std::chrono::milliseconds max_lifetime);

// Issues a new token, valid for a full token lifetime or until the login ends. It keeps the old token's ID, so
// log_out() revokes both. Fails with invalid_argument for an access key.
Result<contract::LoginResponse> renew_login(ServiceContext& services, const RequestContext& ctx);

// Fails with unauthenticated, and writes an audit record, if the caller is anonymous.
Result<> require_login(ServiceContext& services, const RequestContext& ctx, AuditAction action);

// Revokes the caller's token and all its renewals, on all nodes.
Task<Result<CommitResult>> log_out(ServiceContext& services, const RequestContext& ctx);

// Changes a password and ends all of the user's sessions. Changing one's own requires `current_password`; changing
// another user's requires the permission `manage_users`. Fails with conflict if the password changed concurrently.
Task<Result<CommitResult>> set_password(ServiceContext& services, const RequestContext& ctx, std::string username,
                                        std::string password, std::optional<std::string> current_password);

}  // namespace cc::service
