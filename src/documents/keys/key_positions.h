// The positions of the keys of a document, for searches and editors. Keys have the names that flatten_config() gives
// them: server.hosts[0].
#pragma once

#include <cstddef>
#include <functional>
#include <string_view>

#include "model/types.h"

namespace cc {

struct KeyPosition {
  std::string_view path;  // valid during the call
  // Offset in `path` of the part that is written at this position. The text contains the parts before it earlier.
  std::size_t segment_offset = 0;
  std::size_t line = 1;  // from 1
};

// Calls `visit` for each key and each item of a list, in the order of the document. The contents of an alias are not
// repeated. Makes no calls for text and xml. requires: `content` passes validate_syntax()
void for_each_key(ConfigFormat format, std::string_view content, const std::function<void(const KeyPosition&)>& visit);

}  // namespace cc
