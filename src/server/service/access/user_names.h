// Rules for user names.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "model/roles.h"
#include "model/types.h"
#include "server/identity/user_directory.h"

namespace cc::service {

// invalid_argument also for names with a special meaning in audit records: "anonymous", "system", "restore",
// "key:…".
Result<> validate_user_name(const std::string& name, const SizeLimits& limits);
// For a user that does not exist yet. Also invalid_argument if the name is not in NFC, or if readers of the audit log
// could take it for a reserved name or for one of `users`.
Result<> validate_new_user_name(const std::string& name, const identity::Users& users, const SizeLimits& limits);

}  // namespace cc::service
