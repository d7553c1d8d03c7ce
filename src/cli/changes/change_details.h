// The output of `change show`.
#pragma once

#include <string>

#include "contract/changes/changes.h"

namespace cc::cli {

// Returns the diff of each edit, with what else it changes. `change` must not be from a list.
std::string format_edits(const contract::ChangeResponse& change);
// Returns its state, outcome, reviews, steps, instances, edits, comments and timeline.
std::string format_change_details(const contract::ChangeResponse& change);
// Whether a change that has ended was meant to reach all instances without a person, as a retry would.
bool was_for_all_instances(const contract::ChangeResponse& change);
// Returns a command for each action that the server allows, and its reason for each other one.
// `can_copy` adds `change retry`, or else `change open --from`.
std::string format_change_actions(const contract::ChangeResponse& change, bool can_copy);

}  // namespace cc::cli
