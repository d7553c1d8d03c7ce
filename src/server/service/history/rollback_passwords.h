// The passwords that a rollback would put back. Encrypted values are compared as they are stored, so that no result
// confirms a guess. Both functions block, and take decrypted releases of one config.
#pragma once

#include <vector>

#include "base/async/deadline.h"
#include "base/result.h"
#include "model/types.h"

namespace cc::service {

struct RequestContext;

// Warnings that name the keys, without values. requires: the caller may see both contents
std::vector<Error> find_old_password_warnings(const RequestContext& ctx, const Release& latest, const Release& target);

// `target` with the passwords of `latest`. Those that `latest` does not have stay. conflict if it is not known which is
// which, or if they cannot be written there.
Result<ReleasePtr> keep_current_passwords(const RequestContext& ctx, const ReleasePtr& latest, const ReleasePtr& target,
                                          const Deadline& deadline);

}  // namespace cc::service
