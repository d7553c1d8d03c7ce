// Keys of the format env among merged configs. Their names are those of variables, and their values have no
// placeholders.
#pragma once

#include <functional>
#include <set>
#include <span>
#include <string>

#include "documents/keys/flat_keys.h"

namespace cc {

struct FlatDocumentRef {
  Format format = Format::yaml;
  const FlatDocument* document = nullptr;
};
using KeyNames = std::set<std::string, std::less<>>;

// The keys whose values come from that format. The first of `documents` wins.
KeyNames collect_env_file_keys(std::span<const FlatDocumentRef> documents);

// For resolve_placeholders(): it then leaves the values of `literal_keys` as they were, also where other values use
// them.
FlatKeyValues escape_placeholders(FlatKeyValues keys, const KeyNames& literal_keys);

}  // namespace cc
