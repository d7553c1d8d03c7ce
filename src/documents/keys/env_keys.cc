#include "documents/keys/env_keys.h"

#include <algorithm>
#include <string_view>
#include <utility>

namespace cc {

KeyNames collect_env_file_keys(std::span<const FlatDocumentRef> documents) {
  KeyNames found;
  if (std::ranges::count(documents, ConfigFormat::env, &FlatDocumentRef::format) == 0) return found;
  std::set<std::string_view> seen;
  for (const auto& [format, document] : documents) {
    for (const FlatKeyValue& entry : document->keys)
      if (seen.insert(entry.key).second && format == ConfigFormat::env) found.insert(entry.key);
  }
  return found;
}

FlatKeyValues escape_placeholders(FlatKeyValues keys, const KeyNames& literal_keys) {
  for (FlatKeyValue& entry : keys) {
    if (!literal_keys.contains(entry.key)) continue;
    std::string escaped;
    for (std::string_view rest = entry.value; !rest.empty(); rest.remove_prefix(1)) {
      if (rest.starts_with("${")) escaped += '\\';
      escaped += rest.front();
    }
    entry.value = std::move(escaped);
  }
  return keys;
}

}  // namespace cc
