// Keys of the format env among merged configs. Their names are those of variables, and their values have no
// placeholders.
#pragma once

#include <functional>
#include <set>
#include <span>
#include <string>

#include "documents/keys/flat_keys.h"

namespace cc {

struct DocumentOfFormat {
  Format format = Format::yaml;
  const FlatDocument* document = nullptr;
};
using KeyNames = std::set<std::string, std::less<>>;

// The keys whose values come from that format. The first of `documents` wins.
KeyNames keys_from_env(std::span<const DocumentOfFormat> documents);

// For resolve_placeholders(): it then leaves the values of `literal` as they were, also where other values use them.
FlatKeys with_escaped_placeholders(FlatKeys keys, const KeyNames& literal);

}  // namespace cc
