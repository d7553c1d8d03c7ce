// The types and values of scalars.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

namespace cc {

enum class NodeKind : std::uint8_t { null, boolean, number, string, list, map };

struct Scalar {
  NodeKind kind = NodeKind::string;
  // "true" or "false"; a JSON number, "Infinity", "-Infinity" or "NaN"; the string; or "" for null.
  std::string value{};
};
using ScalarResolver = std::function<Scalar(std::string_view text)>;

// Types an unquoted scalar as go-yaml 3 does: by the core schema of YAML 1.2, with 0644, 0b11 and 1_000. On each of
// these, at least two of go-yaml, PyYAML and npm's `yaml` agree.
Scalar resolve_yaml_scalar(std::string_view text);
// Types it as SnakeYAML does, and spells it as Java does: `no` is false, 12:30 is 750, and 1.10 is 1.1.
Scalar resolve_spring_scalar(std::string_view text);
// Types a scalar with a YAML tag such as "!!int". Unknown tags make strings.
Scalar resolve_tagged_scalar(std::string_view tag, std::string_view text, const ScalarResolver& resolve);
// Types a value of properties or env. It is a number or a boolean only if every language prints it as it is written.
Scalar resolve_untyped_scalar(std::string_view text);

// Returns true if `text` is a JSON number within the range of a double.
bool is_json_number(std::string_view text);
// Returns true if all common YAML parsers read the unquoted `text`, if it is valid there, as a string.
bool is_safe_unquoted_string(std::string_view text);

}  // namespace cc
