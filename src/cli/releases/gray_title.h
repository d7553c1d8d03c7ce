// How lists and histories name a gray release.
#pragma once

#include <string>

namespace cc::cli {

// "gray release canary", or "rollout-42", whose name already says what it is.
std::string gray_display_name(const std::string& name);

}  // namespace cc::cli
