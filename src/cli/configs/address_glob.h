// Selects several configs by a pattern: 'prod/*/default/application.yaml'.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cli/session.h"
#include "contract/changes/changes.h"
#include "contract/configs/drafts.h"

namespace cc::cli {

bool is_glob(std::string_view address);

// These list the items whose addresses match `pattern`, which must name an environment. They fail with not_found if
// nothing matches.
Result<std::vector<contract::ConfigInfo>> list_matching_configs(Session& session, const std::string& pattern);
Result<std::vector<Draft>> list_matching_drafts(Session& session, const std::string& pattern);
// Returns an edit for each draft that matches one of the patterns.
Result<std::vector<contract::EditRequest>> collect_draft_edits(Session& session,
                                                               const std::vector<std::string>& patterns);

}  // namespace cc::cli
