// The passwords that a rollback would put back. Encrypted values are compared as they are stored, so that no result
// confirms a guess. Both functions block, and take decrypted releases of one config.
#pragma once

#include <vector>

#include "base/async/deadline.h"
#include "base/result.h"
#include "model/types.h"

namespace cc::service {

struct Call;

// Warnings that name the keys, without values. requires: the caller may see both contents
std::vector<Error> warnings_of_old_passwords(const Call& call, const Release& now, const Release& then);

// `then` with the passwords of `now`. Those that `now` does not have stay. conflict if it is not known which is which,
// or if they cannot be written there.
Result<ReleasePtr> with_current_passwords(const Call& call, const ReleasePtr& now, const ReleasePtr& then,
                                          const Deadline& until);

}  // namespace cc::service
