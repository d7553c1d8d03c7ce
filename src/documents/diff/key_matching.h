// Which document, list item and flat key of one content is which of another.
//
// Items of a list are paired if they are equal, else if they have the same identity, else if they are similar. The
// identity of an item is a member such as id, name or key; of a text such as --port=80, the part before the "="; of a
// document, its profiles, kind and metadata.name. Different identities are never paired, unless each content is one
// document.
#pragma once

#include <array>
#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "base/async/deadline.h"
#include "documents/keys/flat_keys.h"

namespace cc {

// Refers to the documents, which must outlive it. Its functions take a document or key of `side`.
class KeyMatching {
 public:
  enum Side { before, after };
  // Values that say nothing about which item it is, such as environment-specific ones. It gets elements of
  // FlatDocument::keys, of both sides, each once.
  using KeyPredicate = std::function<bool(const FlatKeyValue&)>;
  // What identifies an item that has this name, if different names can mean the same item; "" for nothing.
  using NameNormalizer = std::function<std::string(const FlatKeyValue& name)>;
  // A list item, or a document.
  struct ListItem {
    std::string_view key{};                          // "routes[2]"; "" for a document
    std::string_view name{};                         // the value that identifies it; "" if it has none
    std::optional<std::size_t> counterpart_index{};  // its index on the other side
    std::string_view counterpart_key{};              // "routes[3]"
    bool moved = false;                              // only for the fewest items that explain the new order
  };

  // Takes near-linear time. Once `deadline` has passed, the remaining lists are paired by position: check it
  // afterwards.
  KeyMatching(const FlatDocuments& old_documents, const FlatDocuments& new_documents,
              const KeyPredicate& is_ignored = {}, const Deadline& deadline = {},
              const NameNormalizer& normalize_name = {});

  // The index of the same document on the other side.
  std::optional<std::size_t> counterpart_document(Side side, std::size_t document_index) const;
  // The name that a key, a list or an item has on the other side, whether it exists there or not: "routes[3].uri" for
  // "routes[2].uri". nullopt if the other side lacks its list item or its document.
  std::optional<std::string> counterpart_key(Side side, std::size_t document_index, std::string_view key) const;
  // The value of that key on the other side; null if there is none.
  const FlatKeyValue* counterpart_value(Side side, std::size_t document_index, std::string_view key) const;
  // The document, then the list items that contain the key, or are it. Ends with the first that the other side lacks.
  std::vector<const ListItem*> enclosing_items(Side side, std::size_t document_index, std::string_view key) const;

 private:
  class Builder;
  struct Document {
    std::unordered_map<std::string_view, ListItem> items;
    std::unordered_map<std::string_view, const FlatKeyValue*> values;
  };
  std::array<std::vector<Document>, 2> documents_;  // by side
};

// Whether the flat key is a member that can identify a list item, such as "routes[2].id".
bool is_item_identifier_key(std::string_view key);

}  // namespace cc
