// Finds the names of environments in values, also in their usual short forms, such as "stg" and "prd".
// All functions take near-linear time.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace cc {

// Whether the value says which environment it is for: it is a name with the word `environment`, such as
// "orders-staging", or a switch such as `production: false`. False for an expression.
bool refers_to_environment(std::string_view key, std::string_view value, std::string_view environment);

// "orders" for "orders-staging", "stg-orders" and "orders-prod"; "(environment)" for "prod".
std::string strip_environment_names(std::string_view name, std::string_view source_environment,
                                    std::string_view target_environment);

// An expression, a sentence or an embedded file of the environment `source_environment`, with the names that
// `target_value` has for `target_environment`: `up{job="a-staging"} > 2` and `up{job="a-prod"} > 1` give
// `up{job="a-prod"} > 2`. Other values are returned as they are. nullopt if it names `source_environment`, and
// `target_value` does not show what to write instead.
std::optional<std::string> translate_environment_names(std::string_view source_value, std::string_view target_value,
                                                       std::string_view source_environment,
                                                       std::string_view target_environment);

}  // namespace cc
