#include "documents/keys/env_keys.h"

#include <algorithm>
#include <string_view>
#include <utility>

namespace cc {

KeyNames keys_from_env(std::span<const DocumentOfFormat> documents) {
  KeyNames found;
  if (std::ranges::count(documents, Format::env, &DocumentOfFormat::format) == 0) return found;
  std::set<std::string_view> seen;
  for (const auto& [format, document] : documents) {
    for (const FlatKey& one : document->keys)
      if (seen.insert(one.key).second && format == Format::env) found.insert(one.key);
  }
  return found;
}

FlatKeys with_escaped_placeholders(FlatKeys keys, const KeyNames& literal) {
  for (FlatKey& one : keys) {
    if (!literal.contains(one.key)) continue;
    std::string escaped;
    for (std::string_view rest = one.value; !rest.empty(); rest.remove_prefix(1)) {
      if (rest.starts_with("${")) escaped += '\\';
      escaped += rest.front();
    }
    one.value = std::move(escaped);
  }
  return keys;
}

}  // namespace cc
