// Selects several configs by a pattern: 'prod/*/default/application.yaml'.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cli/session.h"
#include "contract/configs/drafts.h"

namespace cc::cli {

bool is_glob(std::string_view address);

// Those whose keys match the pattern, which must contain the name of an environment. not_found if there are none.
Result<std::vector<contract::ConfigInfo>> list_matching_configs(Session& session, const std::string& pattern);
Result<std::vector<Draft>> list_matching_drafts(Session& session, const std::string& pattern);

}  // namespace cc::cli
