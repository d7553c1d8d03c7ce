// Single sign-on: maps people authenticated by the OpenID provider to users and groups.
#pragma once

#include <string>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "model/roles.h"
#include "server/service/access/login.h"
#include "server/service/context.h"

namespace cc::service {

// The identity that the provider has confirmed.
struct SsoIdentity {
  std::string issuer, subject;  // together they identify a person permanently
  std::string username;         // the name of the user, if this login creates it
  std::string display_name;     // may be empty
  std::vector<std::string> groups;
};

// Returns the user for `identity`, updating its display name, groups and time of confirmation. Users are matched by
// issuer and subject, so they keep their name if it changes at the provider. The first login creates the user, without
// a password. Fails with permission_denied if the name is then taken, or if an administrator has disabled the user.
Task<Result<User>> provision_sso_user(ServiceContext& services, const RequestContext& ctx, SsoIdentity identity);

// Calls provision_sso_user() and issues a token. Renewal cannot extend this login.
Task<Result<contract::LoginResponse>> log_in_with_sso(ServiceContext& services, const RequestContext& ctx,
                                                      SsoIdentity identity);

// Writes the audit record of a failed login.
void audit_sso_failure(ServiceContext& services, const RequestContext& ctx, const Error& error);

}  // namespace cc::service
