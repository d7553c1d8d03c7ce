#include "documents/keys/env_keys.h"

#include <algorithm>
#include <string_view>

#include "base/text/replace_all.h"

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
    if (literal_keys.contains(entry.key)) entry.value = replace_all(entry.value, "${", "\\${");
  }
  return keys;
}

}  // namespace cc
