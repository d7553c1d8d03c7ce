// What version 1.1 read differently, for the check of its backups.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "model/types.h"

namespace cc {

// Returns the flat keys that a program without declared types now gets with another value: env values with references,
// and unquoted YAML such as `off` or `12:30`, which was typed as Spring Boot does. Empty for invalid content.
std::vector<std::string> keys_read_differently_since_1_1(ConfigFormat format, std::string_view content);

}  // namespace cc
