// Handles keys from env files when configs are merged. They are variable names, and their references are not
// placeholders.
#pragma once

#include <functional>
#include <set>
#include <span>
#include <string>

#include "documents/keys/flat_keys.h"

namespace cc {

struct FlatDocumentRef {
  ConfigFormat format = ConfigFormat::yaml;
  const FlatDocument* document = nullptr;
};
using KeyNames = std::set<std::string, std::less<>>;

// Returns the keys whose merged values come from an env file. Earlier documents take precedence.
KeyNames collect_env_file_keys(std::span<const FlatDocumentRef> documents);

// Escapes the values of `literal_keys`, so that resolve_placeholders() keeps them literal, even inside other values.
FlatKeyValues escape_placeholders(FlatKeyValues keys, const KeyNames& literal_keys);

}  // namespace cc
