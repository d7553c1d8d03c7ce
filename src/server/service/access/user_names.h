// Rules for user names.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "model/roles.h"
#include "model/types.h"
#include "server/identity/user_directory.h"

namespace cc::service {

// Fails with invalid_argument if the name is malformed or has a special meaning in audit records, such as "anonymous",
// "system", "restore" or "key:…".
Result<> validate_user_name(const std::string& name);
// Like validate_user_name(), but also rejects a name that is not in NFC, or that readers of the audit log could mistake
// for a reserved name or one of `users`.
Result<> validate_new_user_name(const std::string& name, const identity::Users& users);

}  // namespace cc::service
