// The memory that a document needs as flat keys (documents/keys/flat_keys.h). The checkers count it while they parse,
// without expanding anything. A short text can have a huge flat size: aliases repeat nodes, and each item of a
// collection repeats the key of the collection.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace cc {

// The size of a subtree, excluding the key prefix that its ancestors add.
struct FlattenedSize {
  static constexpr std::uint64_t kKeyOverheadBytes = 72;     // per key, in addition to the strings
  static constexpr std::size_t kTypicalListIndexLength = 5;  // the usual length of "[123]"

  std::uint64_t key_count = 1, bytes = kKeyOverheadBytes;

  // `key_length`: the length of the item's key in this collection, or kTypicalListIndexLength.
  void add(std::size_t key_length, const FlattenedSize& item) {
    key_count += item.key_count;
    bytes += item.bytes + (key_length + 1) * item.key_count;
  }
};

// False if the text has no alias of YAML.
constexpr bool might_have_yaml_aliases(std::string_view content) noexcept {
  return content.contains('&') && content.contains('*');
}

}  // namespace cc
