// Selects several configs by a pattern: 'prod/*/default/application.yaml'.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cli/session.h"
#include "contract/configs/drafts.h"

namespace cc::cli {

bool is_pattern(std::string_view key);

// Those whose keys match the pattern, which must contain the name of an environment. not_found if there are none.
Result<std::vector<contract::Config>> matching_configs(Session& session, const std::string& pattern);
Result<std::vector<Draft>> matching_drafts(Session& session, const std::string& pattern);

}  // namespace cc::cli
