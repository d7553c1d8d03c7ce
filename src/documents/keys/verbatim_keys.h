// Flat keys for comparisons. flatten() reads as Spring Boot does, but other readers get more from a document: 1.10 can
// be a version, `no` a country, and a tag a function.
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

using VerbatimPaths = std::map<std::string, std::string, std::less<>>;  // by flat key

struct VerbatimKeys {
  // The keys and lines of flatten_config_with_lines(). A value has its notation and its tag: "1.10", "!Ref x". Each
  // value that is not a text for all readers has the type number. A repeated key has all its values: "1, then 2". The
  // tag of a list or map is among FlatDocument::empty_maps.
  FlatDocuments documents;
  // For each document, the paths that the flat key does not show: `labels."app.name"` for labels.app.name.
  std::vector<VerbatimPaths> paths{};
};

// Fails like flatten(). requires: `content` passes validate_syntax()
Result<VerbatimKeys> flatten_verbatim(Format format, std::string_view content);

// Whether all readers of YAML take this for a text, if it has no quotes.
bool is_safe_unquoted_string(std::string_view text);
// The value of flatten() for such a notation: "true" for "yes".
std::string normalize_literal(std::string_view literal);

}  // namespace cc
