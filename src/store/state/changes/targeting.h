// Gives a change an audience and steps.
#pragma once

#include <span>

#include "base/result.h"
#include "model/changes/policy.h"
#include "store/proto/command.pb.h"

namespace cc::state {

class ApplyContext;

// Returns `change` with the audience and steps that a person has asked for, and sets
// ChangeFacts::other_manual_share. `in_progress` holds the changes of its application that go on. Writes nothing.
Result<Change> apply_targeting(Change change, const log::Targeting& targeting, const Policy& policy,
                               std::span<const Change> in_progress, ChangeFacts& facts);

// Rejects the command as outdated if an overlapping gray release has changed since
// log::Targeting::audiences_revision. So two requests cannot each pass the limit of their combined audience.
Result<> check_audiences_unchanged(ApplyContext& context, const Change& change, const log::Targeting& targeting,
                                   std::span<const Change> in_progress);

// Puts the change at the first of the required steps. If it is a gray release, its instances keep it.
void begin_required_steps(Change& change, const Steps& steps);

// Sets the share of the change's audience, avoiding the slots of overlapping gray releases. Fails with conflict if they
// leave too few.
Result<> set_share(Change& change, std::uint32_t share, std::span<const Change> in_progress);

}  // namespace cc::state
