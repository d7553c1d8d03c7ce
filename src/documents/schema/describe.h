// Descriptions of values and of the requirements of schemas, for messages. Internal to this folder.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/error.h"
#include "documents/keys/tree_node.h"

namespace cc::schema {

std::uint8_t type_mask(const TreeNode& node);  // as Subschema::types

// The part of a value that a message shows.
struct Excerpt {
  TreeKind kind = TreeKind::value;
  std::string text;
};
Excerpt make_excerpt(const TreeNode& node);

// `server.port`; `the document` if `path` is empty
LocalizedMessage describe_path(std::string_view path);
// `"eighty"`, `8080`, `an object`
LocalizedMessage describe(const Excerpt& value);
// `an integer or a string`. requires: types != 0
LocalizedMessage describe_types(std::uint8_t types);
// `"a"`, `one of "a", "b"`. `values`: see Subschema.
LocalizedMessage describe_values(const std::vector<std::pair<std::string, std::string>>& values);

// Whether the text is a placeholder or encrypted, so that its value is unknown: `${PORT:8080}`, `{cipher}…`,
// `SEALED(…)`.
bool is_opaque_value(std::string_view text);

}  // namespace cc::schema
