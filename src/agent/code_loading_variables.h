// The environment variables with which whoever publishes a config could run code in a program.
#pragma once

#include <string_view>

namespace cc::agent {

// Returns true if a shell, the dynamic linker or a common runtime would load or run code that this variable names.
bool can_load_code(std::string_view name, std::string_view value);

}  // namespace cc::agent
