// The memory that a document needs as flat keys (documents/keys/flat_keys.h). The checkers count it while they parse,
// without expanding anything. A short text can have a huge flat size: aliases repeat nodes, and each item of a
// collection repeats the key of the collection.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace cc {

// Of one node and all below it, without the keys above it.
struct FlatSize {
  static constexpr std::uint64_t kBytesPerKey = 72;  // bytes, apart from the texts
  static constexpr std::size_t kIndexLength = 5;      // the usual length of "[123]"

  std::uint64_t keys = 1, bytes = kBytesPerKey;

  // `key_length`: the length of the item's key in this collection, or kIndexLength.
  void add(std::size_t key_length, const FlatSize& item) {
    keys += item.keys;
    bytes += item.bytes + (key_length + 1) * item.keys;
  }
};

// False if the text has no alias of YAML.
constexpr bool might_have_aliases(std::string_view content) noexcept {
  return content.contains('&') && content.contains('*');
}

}  // namespace cc
