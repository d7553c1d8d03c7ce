// Drafts that are left from an earlier run of a command, or were written by hand.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "cli/session.h"
#include "contract/configs/drafts.h"

namespace cc::cli {

// Names the caller's own drafts among `drafts` whose configs the command has compared, but
// did not save: they do not belong to its result, and would be published with it by a pattern.
void warn_about_stale_drafts(Session& session, const std::vector<Draft>& drafts,
                             const std::function<bool(const std::string& address)>& is_in_scope);

}  // namespace cc::cli
