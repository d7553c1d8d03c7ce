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
Task<Result<User>> user_of_sso(Context& context, const Call& call, SsoIdentity identity);

// user_of_sso(), and a login of that user.
Task<Result<contract::Token>> log_in_by_sso(Context& context, const Call& call, SsoIdentity identity);

// Writes the audit record of a failed login.
void record_refused_sso(Context& context, const Call& call, const Error& refusal);

}  // namespace cc::service
