// Documents as trees of values with their positions. They are parsed as in flat_keys.h: YAML 1.1, with aliases and
// merge keys expanded.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "documents/keys/tree_node.h"
#include "model/types.h"

namespace cc {

struct DocumentTree {
  std::vector<TreeNodePtr> documents;   // without empty documents of YAML
  bool has_only_string_values = false;  // properties, env: all values are strings, and `a.b=1` is {a: {b: "1"}}
};
// Returns no documents for text and xml. `resolve_scalar` is for YAML. requires: `content` passes validate_syntax()
DocumentTree parse_document_tree(ConfigFormat format, std::string_view content,
                                 const ScalarResolver& resolve_scalar = resolve_plain_scalar);

// The offset in `content` at which a node of its tree begins.
std::size_t source_position_to_offset(ConfigFormat format, std::string_view content, std::uint64_t node_position);

}  // namespace cc
