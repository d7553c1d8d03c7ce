// Finds old passwords that a rollback would restore. Encrypted values are compared as ciphertext, so that no result can
// confirm a guess. Both functions block, and take decrypted releases of the same config.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "model/types.h"

namespace cc::service {

class HistorySource;
struct RequestContext;

// Returns warnings that name the affected keys, but no values. The caller must be allowed to see both releases.
std::vector<Error> collect_restored_password_warnings(const RequestContext& ctx, const Release& latest,
                                                      const Release& target);

struct KeptPasswords {
  ReleasePtr release{};
  // The rest is left unset for a caller who may not see the contents.
  std::vector<std::string> names{};  // Of the first passwords that differed.
  bool leaves_nothing = false;       // They were the only difference.
};
// Returns `target` with its passwords replaced by those of `latest`. Passwords without a counterpart are left as they
// are. Fails with conflict if the pairing is ambiguous, a value cannot be rewritten, or it belongs to another user. If
// the releases are hidden from the caller, it fails even if those passwords are equal. If `latest` is a tombstone,
// the passwords are those of the release that it has ended.
Result<KeptPasswords> keep_current_passwords(const RequestContext& ctx, const HistorySource& history, ReleasePtr latest,
                                             const ReleasePtr& target);

}  // namespace cc::service
