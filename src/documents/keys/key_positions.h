// Walks the keys of a document. Keys have the names that flatten_config() gives them: server.hosts[0].
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>

#include "documents/formats/document.h"

namespace cc {

// A key of a map, an item of a list, or a root.
struct KeyPosition {
  std::size_t document_index = 0;
  std::string_view path;              // valid during the call; of a root, "" for a map and "document" otherwise
  std::size_t segment_offset = 0;     // in `path`, of the part that this key adds
  std::size_t depth = 0;              // 0 for a root
  const DocumentNode* key = nullptr;  // null unless it is in a map
  const DocumentNode* value = nullptr;

  std::size_t offset() const { return (key != nullptr ? key : value)->offset; }
};

enum class KeyWalk {
  written,   // the keys in the text: a merge key is the key `<<`, and an alias has no keys
  expanded,  // the keys that a program gets
  spring,    // the same, with Spring Boot's names: `on` is [true]
};

// Calls `visit` for each root, key and item, in the order of the document: a collection comes before its children.
void for_each_key(const Document& document, KeyWalk walk, const std::function<void(const KeyPosition&)>& visit);

// Returns a scalar as Spring Boot reads it.
Scalar to_spring_scalar(ConfigFormat format, const DocumentNode& node);

}  // namespace cc
