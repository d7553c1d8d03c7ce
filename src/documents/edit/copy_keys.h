// Copies keys from the text of one config to another. Everything else in the target is unchanged: comments, order and
// layout.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "base/async/deadline.h"
#include "base/result.h"
#include "model/types.h"

namespace cc {

class ParseCache;
class ParsedConfig;

// A key with the name that flatten_config() returns: "server.port". Lists are copied as a whole, without an index in
// the name: "server.hosts".
struct KeyCopySpec {
  std::size_t target_document_index = 0;  // in the target text, with the document numbers of flatten_config()
  std::string target_key;
  std::size_t source_document_index = 0;
  std::optional<std::string> source_key;  // the key in the source text; nullopt to remove `target_key`
};

// The result has the same flat keys as `target`, except that the copied ones have the values of `source`, in the same
// notation. Missing keys are added next to the keys that surround them in `source`.
//
// Fails like validate_syntax(). Returns invalid_argument with the key if the text cannot be changed this way: an alias
// repeats the value, or a map in braces would get a list without brackets. Returns timeout after `deadline`.
// requires: the format has flat keys
Result<std::string> copy_keys(ConfigFormat format, std::string_view target, std::string_view source,
                              std::span<const KeyCopySpec> keys, const Deadline& deadline = {});
// Leaves the parsed result in `cache`. REQUIRES: both have the same format.
Result<std::string> copy_keys(ParseCache& cache, const ParsedConfig& target, const ParsedConfig& source,
                              std::span<const KeyCopySpec> keys, const Deadline& deadline = {});

// Maps each (document index, key) whose value is a YAML alias to the key that it refers to.
using AliasTargetMap = std::map<std::pair<std::size_t, std::string>, std::string>;
AliasTargetMap find_aliased_keys(ConfigFormat format, std::string_view content);
AliasTargetMap find_aliased_keys(const ParsedConfig& config);

}  // namespace cc
