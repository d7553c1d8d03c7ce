// Merges documents into one JSON or YAML document, for programs that read data and not flat keys. It keeps what flat
// keys lose: types, empty lists and maps, and names with dots.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>

#include "documents/keys/flat_keys.h"
#include "model/types.h"

namespace cc {

struct MergeInput {
  ConfigFormat format = ConfigFormat::yaml;
  std::string_view content;        // the whole config
  std::size_t document_index = 0;  // the index in the result of flatten_config()
};

// The first of `documents` wins. Maps are merged; any other value, including a list, replaces the one with the same
// flat key. `output_format` is json or yaml. `unresolved_values` and `resolved_values` are the merged keys before and
// after resolve_placeholders(), or both empty.
//
// A value of properties or env, and an unquoted value of YAML with a placeholder, has no type. It is written as a
// number or a boolean if it looks like one, unless it replaces a string. Other unquoted values of YAML keep their
// spelling in YAML.
//
// If there are several documents, one that is not a map becomes the member `document`, as in flat keys. Returns
// exhausted if the replaced placeholders are too large.
// requires: flatten_config() accepts each content
Result<std::string> render_merged_document(std::span<const MergeInput> documents, ConfigFormat output_format,
                                           const FlatKeyValues& unresolved_values = {},
                                           const FlatKeyValues& resolved_values = {});

}  // namespace cc
