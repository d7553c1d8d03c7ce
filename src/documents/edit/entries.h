// The values of a config with their positions, for editors that show it as a table.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "documents/keys/flat_keys.h"
#include "model/types.h"

namespace cc {

// A scalar, or an empty list or map, as a program gets it: aliases and merge keys are expanded.
struct Entry {
  std::size_t document_index = 0;
  std::string section;  // "" for the main document; else its profiles, or its number: "#2"
  std::string key;
  std::string value;  // as written, without quotes and escapes; "[]" and "{}" for collections
  FlatValueType type = FlatValueType::text;
  bool needs_quotes = false;       // a string that would look like another type without quotes, such as "5"
  bool is_editable = true;         // false for a collection, and if it only comes through an alias or a merge key
  std::size_t line = 1;            // of the value, from 1
  std::size_t begin = 0, end = 0;  // byte offsets of the value, with its quotes
  std::string comment{};           // the comment lines directly above, and the one at the end of the line
};

// Returns the entries in the order of the document, and of a repeated key only the last one. Returns none for xml and
// text. Fails like flatten_config().
Result<std::vector<Entry>> list_entries(ConfigFormat format, std::string_view content);

}  // namespace cc
