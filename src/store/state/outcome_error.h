// Converts between an Error and the outcome of a rejected command. README.md says which parts are replicated.
#pragma once

#include "base/error.h"

namespace cc::log {
class Outcome;
}

namespace cc::state {

// Returns an outcome with the error's code, details, reason and values, but without its message.
log::Outcome error_to_outcome(const Error& error);
// Rebuilds the error, with this binary's message text. The outcome must be a rejection.
Error outcome_to_error(const log::Outcome& outcome);

// Clears the reason and values, which may differ between nodes.
void strip_unreplicated_fields(log::Outcome& outcome);

// Returns true if a change was rejected because it lacks required approvals.
bool is_missing_approvals_error(const Error& error);

}  // namespace cc::state
