// Descriptions of values and of the requirements of schemas, for messages. Internal to this folder.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "documents/keys/flat_tree.h"

namespace cc::schema {

std::uint8_t types_of(const TreeNode& node);  // as Subschema::types

// `"eighty"`, `8080`, `an object`
std::string describe(const TreeNode& node);
// `an integer or a string`
std::string describe_types(std::uint8_t types);
// `"a"`, `one of "a", "b"`. `values`: see Subschema.
std::string describe_values(const std::vector<std::pair<std::string, std::string>>& values);

// Whether the text is a placeholder or encrypted, so that its value is unknown: `${PORT:8080}`, `{cipher}…`,
// `SEALED(…)`.
bool is_unknown(std::string_view text);

}  // namespace cc::schema
