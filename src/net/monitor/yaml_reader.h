// Reads YAML files of operators. Errors contain the line number. For this folder only.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <yaml-cpp/yaml.h>

#include "base/result.h"

namespace cc::monitor {

[[nodiscard]] std::unexpected<Error> error_at(const YAML::Node& at, Error error);

// Checks that the node is a mapping and has only these keys.
Result<> check_keys(const YAML::Node& map, const std::vector<std::string_view>& known);

// A missing key leaves the value unchanged.
Result<> read(const YAML::Node& map, const char* key, std::string& into);
Result<> read(const YAML::Node& map, const char* key, std::optional<double>& into);
Result<> read(const YAML::Node& map, const char* key, std::chrono::milliseconds& into);
Result<> read(const YAML::Node& map, const char* key, std::map<std::string, std::string>& into);
Result<> read_needed(const YAML::Node& map, const char* key, std::string& into);

}  // namespace cc::monitor
