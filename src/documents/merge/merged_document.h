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
// A value of properties or env has no type: see resolve_untyped_scalar(). It stays a string if it has quotes or
// replaces a string. An unquoted value of YAML with a placeholder is a number or a boolean if it looks like one. Other
// unquoted values of YAML keep their spelling in YAML. An env file can refer to the names of those that it overrides.
//
// If there are several documents, one that is not a map becomes the member `document`, as in flat keys. Fails like
// validate_syntax(), or with exhausted if the replaced placeholders are too large.
Result<std::string> render_merged_document(std::span<const MergeInput> documents, ConfigFormat output_format,
                                           const FlatKeyValues& unresolved_values = {},
                                           const FlatKeyValues& resolved_values = {});

// The members of a library's snapshot, as JSON objects: docs/reference/client-protocol.md.
struct SnapshotValues {
  std::string values;
  std::string literals;  // by JSON Pointer, the text of each number and boolean whose value does not tell it
  std::string formats;   // by JSON Pointer, the format of each value whose parent has another one
};
// Like render_merged_document(), but the result is always a map.
Result<SnapshotValues> render_snapshot_values(std::span<const MergeInput> documents,
                                              const FlatKeyValues& unresolved_values = {},
                                              const FlatKeyValues& resolved_values = {});

}  // namespace cc
