// An error in the outcome of a command. README.md says which parts of it are replicated.
#pragma once

#include "base/error.h"

namespace cc::log {
class Outcome;
}

namespace cc::state {

// Has code, details, reason and values, and no sentence.
log::Outcome refused_outcome(const Error& error);
// The reverse, in the words of this release. The outcome must have a code.
Error refusal_of(const log::Outcome& outcome);

// Leaves what is the same on all nodes.
void keep_only_replicated(log::Outcome& outcome);

// Whether a change was refused because its environment needs approvals.
bool lacks_approvals(const Error& refusal);

}  // namespace cc::state
