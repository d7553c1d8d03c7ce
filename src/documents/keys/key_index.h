// Looks up flat keys by name.
#pragma once

#include <cstddef>
#include <functional>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/container/small_vector.hpp>
#include <boost/unordered/unordered_flat_map.hpp>

#include "documents/keys/flat_keys.h"

namespace cc {

// Costs nothing until it is asked, and builds no table while it is asked for the keys in their order, as by the walk
// through a similar document. So it is not thread-safe. The keys must outlive it.
class KeyIndex {
 public:
  using Entries = boost::container::small_vector<const FlatKeyValue*, 2>;

  KeyIndex() = default;
  explicit KeyIndex(std::span<const FlatKeyValue> keys) : keys_(keys) {}

  std::span<const FlatKeyValue> keys() const { return keys_; }
  bool has_element(const FlatKeyValue& entry) const {
    return !std::less()(&entry, keys_.data()) && std::less()(&entry, keys_.data() + keys_.size());
  }
  // REQUIRES: has_element(entry)
  std::size_t position_of(const FlatKeyValue& entry) const { return static_cast<std::size_t>(&entry - keys_.data()); }

  // Returns null if there is no such key.
  const FlatKeyValue* find(std::string_view key) const;
  // Returns the values in the items of a list, in their order: "hosts[0].name" for "hosts".
  Entries find_items(std::string_view list) const;
  // Returns the key itself, or else the values in its list.
  Entries find_key_or_items(std::string_view key) const;
  bool has_key_or_items(std::string_view key) const { return find(key) != nullptr || lists().contains(key); }

 private:
  using Ranges = boost::container::small_vector<std::pair<std::size_t, std::size_t>, 1>;  // of positions
  using Lists = boost::unordered_flat_map<std::string_view, Ranges>;

  const Lists& lists() const;

  std::span<const FlatKeyValue> keys_;
  mutable std::size_t last_found_ = 0;
  mutable boost::unordered_flat_map<std::string_view, std::size_t> positions_;
  mutable Lists lists_;
  mutable bool has_lists_ = false;
};

}  // namespace cc
