// Finds old passwords that a rollback would restore. Encrypted values are compared as ciphertext, so that no result can
// confirm a guess. Both functions block, and take decrypted releases of the same config.
#pragma once

#include <vector>

#include "base/async/deadline.h"
#include "base/result.h"
#include "model/types.h"

namespace cc::service {

struct RequestContext;

// Returns warnings that name the affected keys, but no values. The caller must be allowed to see both releases.
std::vector<Error> collect_restored_password_warnings(const RequestContext& ctx, const Release& latest,
                                                      const Release& target);

// Returns `target` with its passwords replaced by those of `latest`. Passwords without a counterpart are left as they
// are. Fails with conflict if the pairing is ambiguous or a value cannot be rewritten.
Result<ReleasePtr> keep_current_passwords(const RequestContext& ctx, const ReleasePtr& latest, const ReleasePtr& target,
                                          const Deadline& deadline);

}  // namespace cc::service
