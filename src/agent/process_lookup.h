// Finds processes by their name, in /proc.
#pragma once

#include <sys/types.h>

#include <string_view>
#include <vector>

namespace cc::agent {

// Returns the other running processes whose name or executable is `name`. Skips those whose parent also matches,
// because they are workers that the parent controls.
std::vector<pid_t> find_top_level_processes(std::string_view name);

}  // namespace cc::agent
