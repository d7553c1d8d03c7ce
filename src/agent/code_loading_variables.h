// The environment variables with which whoever publishes a config could run code in a program.
#pragma once

#include <span>
#include <string>

#include "agent/environment_variables.h"
#include "base/result.h"

namespace cc::agent {

// Fails if a shell, the dynamic linker or a common runtime would load or run code that one of the variables names,
// unless it is `allowed`.
Result<> check_variables_load_no_code(const RenderedEnvVariables& variables, std::span<const std::string> allowed);

}  // namespace cc::agent
