// Settings of earlier versions. Their errors say what to use instead, and not just that the name is unknown.
#pragma once

#include <optional>
#include <string_view>

#include "base/result.h"

namespace cc::node {

// `name` is that of a setting, such as sso.url, or of its environment variable. Returns nullopt if it was not removed.
std::optional<Error> find_removed_setting_error(std::string_view name);

}  // namespace cc::node
