// Drafts that are left from an earlier run of a command, or were written by hand.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "cli/session.h"
#include "contract/configs/drafts.h"

namespace cc::cli {

// Warns about the caller's own `drafts` of configs that the command compared but did not save. They are not part of its
// result, but publishing by pattern would include them.
void warn_about_stale_drafts(Session& session, const std::vector<Draft>& drafts,
                             const std::function<bool(const std::string& address)>& is_in_scope);

}  // namespace cc::cli
