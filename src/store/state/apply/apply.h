// Applies one command: looks for the outcome of an earlier request, calls the handler, writes the audit record of a
// refusal, and stores the outcome. dry_run_command() only checks whether the command would be accepted.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "store/state/apply/apply_state.h"
#include "store/state/state.h"

namespace cc::state {

// Returns the encoded outcome. An Error is not a refusal: the command is corrupt, or from a newer version.
Result<std::string> apply_command(Database& database, ApplyState& apply_state, const StateOptions& options,
                                  std::string_view encoded_command);

// Returns the refusal that applying the command now would cause, also because of its idempotency key: the key of
// another request, or of an earlier one that was refused. Otherwise the encoded log::Outcome, of which only
// `dependents` is complete. Changes nothing. requires: the connection is read-only
Result<std::string> dry_run_command(Database& database, std::string_view encoded_command);

}  // namespace cc::state
