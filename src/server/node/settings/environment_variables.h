// Environment variables of the product.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace cc::node {

// The variables of this process, each as "NAME=value".
std::vector<std::string> list_environment_variables();

// Whether Kubernetes or Docker has set this variable for a service: CONFIG_CENTER_SERVER_PORT=tcp://10.0.0.1:8848,
// CONFIG_CENTER_SERVICE_HOST, CONFIG_CENTER_PORT_8848_TCP_ADDR and the like. It is ignored, also if it names a setting.
bool is_kubernetes_service_variable(std::string_view variable, std::string_view value);

// Fails with invalid_argument for the first unknown CONFIG_CENTER_* variable, so that a mistyped setting is not
// silently ignored. Skips those that match is_kubernetes_service_variable().
Result<> validate_environment_variables(const std::vector<std::string>& environment);

}  // namespace cc::node
