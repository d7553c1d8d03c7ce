// Finds the names of environments in values, also in their usual short forms, such as "stg" and "prd".
// All functions take near-linear time.
#pragma once

#include <string>
#include <string_view>

namespace cc {

// Returns true if the value is tied to `environment`: it is a name that contains it, such as "orders-staging", or a
// flag such as `production: false`. Returns false for expressions.
bool refers_to_environment(std::string_view key, std::string_view value, std::string_view environment);

// Returns "orders" for "orders-staging", "stg-orders" and "orders-prod", and "(environment)" for "prod".
std::string strip_environment_names(std::string_view name, std::string_view source_environment,
                                    std::string_view target_environment);

}  // namespace cc
