// Turns a verdict against a change into the command that carries it out.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "model/changes/change.h"
#include "server/rollout/act/dependencies.h"
#include "server/rollout/judge/judge.h"

namespace cc::rollout {

// Returns a log::StopChange that pauses the change, or else stops it.
log::Command make_stop_command(const Dependencies& dependencies, ChangeNumber number, Stop stop, bool pauses);

// Stops, pauses or rolls back `change`, or records that it has failed. If the rollback is refused, it records why.
// `evidence` is a serialized Evidence, or empty. For a refusal, it adds the report, and the changed key that the report
// names or else the only one. Details that cannot be read are left out, because they must not delay the stop. Returns
// the action that was taken. Blocks.
Result<Verdict::Action> enforce(const Dependencies& dependencies, const Change& change, Verdict verdict,
                                const std::string& evidence);

// Proposes the command, unless the state would refuse it. Blocks.
Result<> check_and_propose(const Dependencies& dependencies, const log::Command& command);
// Whether the state refuses a command. Outages are not recorded in the state.
inline bool is_rejection(const Error& error) {
  return error.code != Code::unavailable && error.code != Code::timeout;
}

// Returns the keys that the change edits, and that are among `hashes` or lie under one that is, for
// Evidence. Keys that are secret or cannot be read are left out. Blocks.
std::vector<std::string> find_reported_keys(const state::Queries& queries, const Change& change,
                                            const std::set<std::uint64_t>& hashes);

// Returns true if `text` has `key` other than as a part of a longer word or key.
bool mentions_key(std::string_view text, std::string_view key);

}  // namespace cc::rollout
