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

// Returns unauthenticated with the same message and after the same time for a wrong password, an unknown user and a
// disabled user. Waits in the LoginQueue, and returns its errors; exhausted while the user or the address is locked.
// Writes an audit record. It does not contain the name of an unknown user, because users sometimes enter their password
// there. A node that may be behind first waits a moment for the latest users, and then uses those that it has.
//
// Without ServiceContext::local_passwords, a stored password is wrong unless it was reset locally within the last hour.
//
// The LDAP directory checks the password if uses_ldap() (ldap_login.h).
//
// `device_token` is from an earlier login of the user on the same device. With it, wrong passwords from other clients
// at the same address do not lock the user out.
Task<Result<contract::LoginResponse>> log_in(ServiceContext& services, const RequestContext& ctx, std::string user,
                                             std::string password, std::string device_token = {});

// The login of a user who has got `code` in a browser (server/identity/login_code.h), until security.jwt_expiration
// after that. A repetition returns the same login. unauthenticated, with an audit record, for any invalid code.
Task<Result<contract::LoginResponse>> log_in_with_code(ServiceContext& services, const RequestContext& ctx,
                                                       std::string code, std::string verifier);

// For a user who is already authenticated and in the directory. Writes an audit record for the login. The login
// ends after `max_lifetime`, however often it is renewed.
contract::LoginResponse issue_login_token(ServiceContext& services, const RequestContext& ctx, const std::string& user,
                                          std::chrono::milliseconds max_lifetime);

// A new token for the caller's login, valid for the full time or until the end of the login. It has the same id as the
// old one, so that log_out() ends both. invalid_argument for an access key.
Result<contract::LoginResponse> renew_login(ServiceContext& services, const RequestContext& ctx);

// unauthenticated, with an audit record, for the anonymous caller.
Result<> require_login(ServiceContext& services, const RequestContext& ctx, AuditAction action);

// Revokes the caller's token, and those of renew_login() with its id, on all nodes.
Task<Result<CommitResult>> log_out(ServiceContext& services, const RequestContext& ctx);

// Users change their own password with the current one. For other users the permission `manage_users` is required. Ends
// all sessions of the user. conflict when the password was changed meanwhile.
Task<Result<CommitResult>> set_password(ServiceContext& services, const RequestContext& ctx, std::string user,
                                        std::string password, std::optional<std::string> current_password);

}  // namespace cc::service
