// The entry points for applying a command. Both throw the exceptions for which is_local_failure() is true.
#pragma once

#include <string>
#include <string_view>
#include <variant>

#include "base/result.h"
#include "model/audit_action.h"
#include "store/state/apply/apply_state.h"
#include "store/state/state.h"

namespace cc::state {

// A bug that a command has hit. It follows from the command and the state, so every node has it, and trying again
// cannot help. It becomes the command's outcome.
struct DeterministicFailure {
  AuditAction action = AuditAction::request;  // what the command was doing, and to what
  std::string target{};
  std::string cause{};  // the exception's message, which is not replicated
  // False if recording the failure has failed as well. The command then leaves no trace in the state.
  bool is_recordable = true;
};

// A reason why this node cannot apply a command that other nodes may apply. It must never become an outcome.
struct LocalFailure {
  Error error;
};

// The encoded log::Outcome, which may be a rejection. After either failure, the transaction and the ApplyState may hold
// a part of the command, and must be discarded.
using ApplyResult = std::variant<std::string, DeterministicFailure, LocalFailure>;

// Applies the log entry `index` in the open transaction. A retry gets the stored outcome of the first attempt.
// Otherwise this calls the handler, audits a rejection, and stores the outcome.
//
// If an earlier call for this entry has returned a DeterministicFailure, pass it as `failure`. The command is then
// rejected with errors::CommandFailed, without calling the handler.
ApplyResult apply_command(Database& database, ApplyState& apply_state, const StateOptions& options, LogIndex index,
                          std::string_view command, const DeterministicFailure* failure);

// Checks a command without changing anything. Fails with the rejection that applying it now would cause, including when
// its idempotency key belongs to a different or a rejected request. Otherwise returns the encoded log::Outcome, in
// which only `dependents` is complete.
//
// `database` must be read-only. The real handler runs until SQLite rejects its first write, by which time it has done
// all its checks. Its exceptions are passed on.
Result<std::string> dry_run_command(Database& database, std::string_view command);

}  // namespace cc::state
