// Single sign-on: a person whom the OpenID provider has authenticated gets a user, with their groups.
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
  std::string name;             // the name of the user, if this login creates it
  std::string display_name;     // may be empty
  std::vector<std::string> groups;
};

// Finds the user by issuer and subject: it keeps its name when the name at the provider changes. Creates the user at
// the first login, without a password. permission_denied when the name then belongs to another user, or the user is
// disabled. Stores the display name and the groups, if they have changed.
Task<Result<User>> provision_sso_user(ServiceContext& services, const RequestContext& ctx, SsoIdentity identity);

// provision_sso_user(), and a login of that user.
Task<Result<contract::LoginResponse>> log_in_with_sso(ServiceContext& services, const RequestContext& ctx,
                                                      SsoIdentity identity);

// Writes the audit record of a failed login.
void audit_sso_failure(ServiceContext& services, const RequestContext& ctx, const Error& error);

}  // namespace cc::service
