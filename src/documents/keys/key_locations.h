// Finds where the keys of a document are written.
#pragma once

#include <cstddef>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/unordered/unordered_flat_map.hpp>

#include "documents/formats/document.h"

namespace cc {

// A key of a map, an item of a list, or a root, as it is written.
struct KeyLocation {
  std::size_t document_index = 0;
  std::string_view key{};              // as named by flatten_config()
  const DocumentNode* name = nullptr;  // null unless it is in a map
  const DocumentNode* value = nullptr;
  const KeyLocation* parent = nullptr;  // null for a root
  const KeyLocation* first_child = nullptr;
  bool is_in_flow = false;  // a collection around it has brackets

  std::size_t begin() const { return (name != nullptr ? name : value)->offset; }
  std::span<const KeyLocation> children() const;
};

inline std::span<const KeyLocation> KeyLocation::children() const {
  return {first_child, value->written_children.size()};
}

// The index of a document, and a key in it.
using DocumentKey = std::pair<std::size_t, std::string_view>;

class IndexedDocument {
 public:
  // `parsed` must outlive this object.
  explicit IndexedDocument(const Document& parsed);

  // Returns null if the key is not written. Of repeated keys it returns the last one, because its value is used.
  const KeyLocation* find(std::size_t document_index, std::string_view key) const;

  const Document& document;

 private:
  NodeArena names_;
  std::vector<KeyLocation> locations_;  // siblings are adjacent
  boost::unordered_flat_map<DocumentKey, const KeyLocation*> by_key_;
};

}  // namespace cc
