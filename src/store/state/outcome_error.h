// An error in the outcome of a command. README.md says which parts of it are replicated.
#pragma once

#include "base/error.h"

namespace cc::log {
class Outcome;
}

namespace cc::state {

// Has code, details, reason and values, and no sentence.
log::Outcome error_to_outcome(const Error& error);
// The reverse, in the words of this release. The outcome must have a code.
Error outcome_to_error(const log::Outcome& outcome);

// Leaves what is the same on all nodes.
void strip_unreplicated_fields(log::Outcome& outcome);

// Whether a change was refused because its environment needs approvals.
bool is_missing_approvals_error(const Error& error);

}  // namespace cc::state
