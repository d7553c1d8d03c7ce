// The entry points for applying a command. Both throw SQLite::Exception on storage errors.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "store/state/apply/apply_state.h"
#include "store/state/state.h"

namespace cc::state {

// Applies one command in the open transaction and returns the encoded log::Outcome. A retry gets the stored outcome of
// the first attempt. Otherwise this calls the handler, audits a rejection, and stores the outcome. A rejection is an
// outcome; an Error means that the command is corrupt or from a newer version.
Result<std::string> apply_command(Database& database, ApplyState& apply_state, const StateOptions& options,
                                  std::string_view command);

// Checks a command without changing anything. Fails with the rejection that applying it now would cause, including when
// its idempotency key belongs to a different or a rejected request. Otherwise returns the encoded log::Outcome, in
// which only `dependents` is complete.
//
// `database` must be read-only. The real handler runs until SQLite rejects its first write, by which time it has done
// all its checks.
Result<std::string> dry_run_command(Database& database, std::string_view command);

}  // namespace cc::state
