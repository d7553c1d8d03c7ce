// Finds the names of environments in values, also in their usual short forms, such as "stg" and "prd".
// All functions take near-linear time.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace cc {

// Whether the value says which environment it is for: it is a name with the word `environment`, such as
// "orders-staging", or a switch such as `production: false`. False for an expression.
bool names_environment(std::string_view key, std::string_view value, std::string_view environment);

// "orders" for "orders-staging", "stg-orders" and "orders-prod"; "(environment)" for "prod".
std::string without_environments(std::string_view name, std::string_view from, std::string_view to);

// An expression, a sentence or an embedded file of the environment `from`, with the names that `in_target` has for
// `to`: `up{job="a-staging"} > 2` and `up{job="a-prod"} > 1` give `up{job="a-prod"} > 2`. Other values are returned as
// they are. nullopt if it names `from`, and `in_target` does not show what to write instead.
std::optional<std::string> with_names_of_target(std::string_view in_source, std::string_view in_target,
                                                std::string_view from, std::string_view to);

}  // namespace cc
