// Finds processes by their name, in /proc.
#pragma once

#include <sys/types.h>

#include <string_view>
#include <vector>

namespace cc::agent {

// The running processes whose name or program file is `name`, except this one. Those whose parent has the name too are
// left out: they are workers, which their parent controls.
std::vector<pid_t> find_main_processes(std::string_view name);

}  // namespace cc::agent
