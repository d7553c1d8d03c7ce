// Which rules of an environment a change makes weaker.
#pragma once

#include <string>
#include <vector>

#include "model/types.h"

namespace cc {

// Of "approvals", "freezes", "refuse_warnings", "steps" and "exempt", those that permit more afterwards. Freeze times
// that are over at `now` do not count; one that is replaced by another does.
std::vector<std::string> find_weakened_rules(const Environment& before, const Environment& after, Timestamp now);

}  // namespace cc
