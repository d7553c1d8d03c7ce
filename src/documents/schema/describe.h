// Descriptions of values and of the requirements of schemas, for messages. Internal to this directory.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/error.h"
#include "documents/formats/document.h"

namespace cc::schema {

std::uint8_t compute_type_mask(const DocumentNode& node);  // as Subschema::type_mask

// The part of a value that a message shows.
struct ValueExcerpt {
  NodeKind kind = NodeKind::number;
  std::string text;
};
ValueExcerpt make_excerpt(const DocumentNode& node);

// `server.port`; `the document` if `path` is empty
LocalizedMessage describe_path(std::string_view path);
// `"eighty"`, `8080`, `an object`
LocalizedMessage describe_excerpt(const ValueExcerpt& value);
// `an integer or a string`.
// requires: type_mask != 0
LocalizedMessage describe_types(std::uint8_t type_mask);
// `"a"`, `one of "a", "b"`. `values`: see Subschema.
LocalizedMessage describe_enum_values(const std::vector<std::pair<std::string, std::string>>& values);

// Whether the text is a placeholder or encrypted, so that its value is unknown: `${PORT:8080}`, `{cipher}…`,
// `SEALED(…)`.
bool is_placeholder_or_encrypted(std::string_view text);

}  // namespace cc::schema
