// Environment variables of the product.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"

namespace cc::node {

// The variables of this process, each as "NAME=value".
std::vector<std::string> environment_of_process();

// invalid_argument for the first variable that begins with CONFIG_CENTER_ and is not used: a mistyped setting must
// not be ignored silently. Accepts the variables that Kubernetes and Docker create for a service named config-center.
Result<> check_variables(const std::vector<std::string>& environment);

}  // namespace cc::node
