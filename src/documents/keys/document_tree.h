// Documents as trees of values with their positions. They are parsed as in flat_keys.h: YAML 1.1, with aliases and
// merge keys expanded.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "documents/keys/flat_tree.h"
#include "model/types.h"

namespace cc {

struct DocumentTree {
  std::vector<TreePtr> documents;  // without empty documents of YAML
  bool only_texts = false;         // properties, env: all values are strings, and `a.b=1` is {a: {b: "1"}}
};
// Returns no documents for text and xml. `read_plain` is for YAML. requires: `content` passes check_format()
DocumentTree read_tree(Format format, std::string_view content, const PlainReader& read_plain = plain_node);

// The offset in `content` at which a node of its tree begins.
std::size_t offset_of(Format format, std::string_view content, std::uint64_t place);

}  // namespace cc
