// Finds the names of environments in values, also in their usual short forms, such as "stg" and "prd".
// All functions take near-linear time.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace cc {

// Returns true if the value is tied to `environment`: it is a name that contains it, such as "orders-staging", or a
// flag such as `production: false`. Returns false for expressions.
bool refers_to_environment(std::string_view key, std::string_view value, std::string_view environment);

// Returns "orders" for "orders-staging", "stg-orders" and "orders-prod", and "(environment)" for "prod".
std::string strip_environment_names(std::string_view name, std::string_view source_environment,
                                    std::string_view target_environment);

// Replaces the source environment's names in an expression, sentence or embedded file with the names that
// `target_value` uses: `up{job="a-staging"} > 2` and `up{job="a-prod"} > 1` yield `up{job="a-prod"} > 2`. Other values
// are returned unchanged. Returns nullopt if the value names `source_environment` and no replacement can be inferred.
std::optional<std::string> translate_environment_names(std::string_view source_value, std::string_view target_value,
                                                       std::string_view source_environment,
                                                       std::string_view target_environment);

}  // namespace cc
