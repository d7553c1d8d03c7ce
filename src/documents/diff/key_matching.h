// Pairs the documents, list items and keys of one content with those of another.
//
// List items are paired by equality first, then by identity, then by similarity. An item's identity is a member such as
// id, name or key, or the part before "=" in a string such as --port=80. A document is identified by its profiles, kind
// and metadata.name. Different identities are never paired, unless each content is a single document.
#pragma once

#include <array>
#include <cstddef>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <boost/container/static_vector.hpp>
#include <boost/unordered/unordered_flat_map.hpp>

#include "base/async/deadline.h"
#include "documents/keys/flat_keys.h"
#include "documents/keys/key_index.h"
#include "documents/keys/key_patterns.h"

namespace cc {

// The documents must outlive this object. In all methods, `document_index` and `key` refer to the content on `side`.
// Not thread-safe.
class KeyMatching {
 public:
  enum Side { before, after };
  // Returns true for values that must not affect the pairing, such as environment-specific ones. Called with
  // elements of FlatDocument::keys of both sides, as far as they decide something.
  using KeyPredicate = std::function<bool(const FlatKeyValue&)>;
  // Maps an item's name to its identity, so that differently named items can be paired. Returns "" for no identity.
  using NameNormalizer = std::function<std::string(const FlatKeyValue& name)>;
  // A list item, or a document.
  struct ListItem {
    std::string_view key{};                          // "routes[2]"; "" for a document
    std::string_view name{};                         // the value that identifies it; "" if it has none
    std::optional<std::size_t> counterpart_index{};  // its index on the other side
    std::string_view counterpart_key{};              // "routes[3]"
    bool moved = false;                              // set on the fewest items that explain the new order
  };
  using ListItems = boost::container::static_vector<const ListItem*, kMaxListIndexesPerKey + 1>;

  // Takes near-linear time. Once `deadline` has passed, the remaining lists are paired by position: check it
  // afterwards.
  KeyMatching(std::span<const FlatDocument> old_documents, std::span<const FlatDocument> new_documents,
              const KeyPredicate& is_ignored = {}, const Deadline& deadline = {},
              const NameNormalizer& normalize_name = {});
  // Pairs the documents like the constructor, but not their lists.
  static KeyMatching of_documents(std::span<const FlatDocument> old_documents,
                                  std::span<const FlatDocument> new_documents, const KeyPredicate& is_ignored,
                                  const NameNormalizer& normalize_name);

  // Returns the index of the paired document on the other side, if any.
  std::optional<std::size_t> counterpart_document(Side side, std::size_t document_index) const;
  // Translates the path of a key, list or item to the other side, whether or not it exists there: "routes[2].uri" may
  // become "routes[3].uri". Returns nullopt if the enclosing list item or document is unpaired.
  std::optional<std::string> counterpart_key(Side side, std::size_t document_index, std::string_view key) const;
  // Returns the value at counterpart_key(), or null if there is none.
  const FlatKeyValue* counterpart_value(Side side, std::size_t document_index, std::string_view key) const;
  // Like the function above, where `item` is the last of enclosing_items().
  const FlatKeyValue* counterpart_value(Side side, std::size_t document_index, const ListItem& item,
                                        std::string_view key) const;
  // Returns the document, then the list items on the path to `key`, inclusive. Stops after the first unpaired one.
  ListItems enclosing_items(Side side, std::size_t document_index, std::string_view key) const;

 private:
  class Builder;
  struct Document {
    KeyIndex keys, empty_maps;
    ListItem itself{};
    boost::unordered_flat_map<std::string_view, std::vector<ListItem>> lists{};  // by their keys
  };

  KeyMatching() = default;

  mutable std::string translated_key_;              // a buffer
  std::array<std::vector<Document>, 2> documents_;  // by side
};

// Whether the flat key is a member that can identify a list item, such as "routes[2].id".
bool is_list_item_id_key(std::string_view key);

}  // namespace cc
