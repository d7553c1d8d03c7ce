#pragma once

#include <string>
#include <vector>

#include "model/types.h"

namespace cc {

// Returns which of "approvals", "freezes", "refuse_warnings", "declared_applications_only", "quick_rollback", "steps"
// and "exempt" are more permissive in `after`. For the rules of a team, see to_environment_rules().
// Removing a freeze window or changing its times counts as weakening, unless the window has already ended at `now`.
std::vector<std::string> find_weakened_rules(const Environment& before, const Environment& after, Timestamp now);

}  // namespace cc
