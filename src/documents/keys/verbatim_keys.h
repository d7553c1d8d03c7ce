// Flattens a config for diffs, keeping what flatten_config() loses and some parser does not: tags, the quotes of
// `"no"`, and repeated keys.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <boost/unordered/unordered_flat_map.hpp>

#include "base/result.h"
#include "documents/keys/flat_keys.h"
#include "model/types.h"

namespace cc {

using QuotedPathsByKey = boost::unordered_flat_map<std::string, std::string>;  // by flat key

struct VerbatimFlatConfig {
  // The keys and lines are those of flatten_config_with_lines(), but values keep their tag: "!Ref
  // x". Values that some parser does not read as a string have the type `number`, unless they are booleans. So does
  // a value of env whose quotes turn a reference into text. A duplicate key lists all its values: "1, then 2". Tags of
  // lists and maps are stored in FlatDocument::empty_maps. FlatDocument::env_literals is empty.
  FlatDocuments documents;
  // For each document, the exact paths of keys whose flat form is ambiguous: `labels."app.name"` for labels.app.name.
  std::vector<QuotedPathsByKey> quoted_paths{};
  bool has_extended_values = false;  // some value has a tag, or lists those of a duplicate key
};

// Fails like flatten_config().
Result<VerbatimFlatConfig> flatten_verbatim(ConfigFormat format, std::string_view content);
// Like flatten_verbatim(), but without lines.
Result<VerbatimFlatConfig> flatten_document_verbatim(const Document& document);

}  // namespace cc
