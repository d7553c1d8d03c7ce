// Gives changes in progress the releases that a command publishes, in the same revision: log::GrayUpdates.
#pragma once

#include <span>
#include <vector>

#include "base/result.h"
#include "model/changes/change.h"
#include "store/state/apply/apply_context.h"
#include "store/state/changes/publish.h"

namespace cc::state {

struct Follower {
  Change change{};
  std::vector<const log::GrayUpdates::Update*> updates{};  // They belong to the command.
};

// Returns the updates of `change` for the plans that publish a new content. Fails with errors::GrayReleaseConflict, or
// rejects the command as outdated if its proposer has not seen the change as it is now. Writes nothing.
// REQUIRES: The command has gray updates.
Result<Follower> plan_follower(ApplyContext& context, const Change& change, std::span<PlannedRelease* const> plans);

// REQUIRES: The releases have been written.
void write_follower(ApplyContext& context, Follower& follower);

}  // namespace cc::state
