// Flattens a config for diffs, keeping values as they are written. flatten_config() follows Spring Boot, which loses
// distinctions that matter to other parsers: 1.10 can be a version, `no` a country, and a tag a function.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "documents/keys/flat_keys.h"
#include "model/types.h"

namespace cc {

using QuotedPathsByKey = std::map<std::string, std::string, std::less<>>;  // by flat key

struct VerbatimFlatConfig {
  // The keys and lines are those of flatten_config_with_lines(), but values keep their spelling and tag: "1.10", "!Ref
  // x". Values that some parser does not read as a string have the type `number`, unless they are booleans. A duplicate
  // key lists all its values: "1, then 2". Tags of lists and maps are stored in FlatDocument::empty_maps.
  FlatDocuments documents;
  // For each document, the exact paths of keys whose flat form is ambiguous: `labels."app.name"` for labels.app.name.
  std::vector<QuotedPathsByKey> quoted_paths{};
};

// Fails with exhausted if the keys exceed kMaxFlattenedBytes.
// requires: `content` passes validate_syntax()
Result<VerbatimFlatConfig> flatten_verbatim(ConfigFormat format, std::string_view content);

// Returns true if all YAML parsers read the unquoted `text` as a string.
bool is_safe_unquoted_string(std::string_view text);
// Returns the value that flatten_config() produces for `literal`, such as "true" for "yes".
std::string normalize_scalar_literal(std::string_view literal);

}  // namespace cc
