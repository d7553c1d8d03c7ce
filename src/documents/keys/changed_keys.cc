#include "documents/keys/changed_keys.h"

#include <algorithm>
#include <map>

#include <fmt/format.h>

#include "documents/keys/flat_keys.h"

namespace cc {
namespace {

// Keys of all documents after the first get the number of the document.
std::map<std::string, std::string> keys_with_documents(const FlatDocuments& documents) {
  std::map<std::string, std::string> keys;
  for (std::size_t i = 0; i < documents.size(); ++i) {
    const std::string document = i == 0 ? "" : fmt::format(" (document {})", i + 1);
    for (const FlatKey& each : documents[i].keys)
      keys.insert_or_assign(each.key + document, each.value);
    for (const std::string& profile : documents[i].on_profile)
      keys.insert_or_assign("spring.config.activate.on-profile" + document, profile);
  }
  return keys;
}

}  // namespace

std::optional<std::vector<ChangedKey>> changed_keys(Format old_format, std::string_view before, Format new_format,
                                                    std::string_view after) {
  if (!has_flat_keys(old_format) || !has_flat_keys(new_format)) return std::nullopt;
  const auto old_documents = flatten(old_format, before), new_documents = flatten(new_format, after);
  if (!old_documents || !new_documents) return std::nullopt;
  const auto old_keys = keys_with_documents(*old_documents), new_keys = keys_with_documents(*new_documents);
  std::vector<ChangedKey> changed;
  for (const auto& [key, value] : old_keys) {
    const auto other = new_keys.find(key);
    if (other == new_keys.end()) {
      changed.push_back({.key = key, .before = value, .after = {}});
    } else if (other->second != value) {
      changed.push_back({.key = key, .before = value, .after = other->second});
    }
  }
  for (const auto& [key, value] : new_keys) {
    if (!old_keys.contains(key)) changed.push_back({.key = key, .before = {}, .after = value});
  }
  std::ranges::sort(changed, {}, &ChangedKey::key);
  return changed;
}

}  // namespace cc
