// Asks for confirmation before a publish creates an application or a cluster, because its name may be mistyped.
#pragma once

#include <string>

#include "cli/session.h"
#include "model/types.h"

namespace cc::cli {

// Prints to standard error that a change to `address` would create its application or cluster, with similar existing
// names. Asks for confirmation at a terminal. Returns an error if the answer is no.
Result<> confirm_new_application(Session& session, const ConfigAddress& address);

}  // namespace cc::cli
