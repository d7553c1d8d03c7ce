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
// requires: both texts pass validate_syntax(), and the format has flat keys. Returns invalid_argument with the key if
// the text cannot be changed this way: an alias repeats the value, or a map in braces would get a value of several
// lines. Returns timeout after `deadline`.
Result<std::string> copy_keys(ConfigFormat format, std::string_view target, std::string_view source,
                              std::span<const KeyCopySpec> keys, const Deadline& deadline = {});

// Removes a value or a whole list, and the maps that are empty afterwards. Returns not_found if there is no such key;
// invalid_argument if several documents have it, and in the cases above. requires: `content` passes validate_syntax()
Result<std::string> remove_key(ConfigFormat format, std::string_view content, const std::string& key);

// Maps each (document index, key) whose value is a YAML alias to the key that it refers to.
using AliasTargetMap = std::map<std::pair<std::size_t, std::string>, std::string>;
// requires: `content` passes validate_syntax()
AliasTargetMap find_aliased_keys(ConfigFormat format, std::string_view content);

// Sets the existing `key` to `value`. For a list of strings or numbers, `value` contains the new items, separated by
// commas. Keys that repeat a single value change with it. Returns invalid_argument for other lists, and in the cases
// above.
Result<std::string> set_document_value(ConfigFormat format, std::string_view content, std::size_t document_index,
                                       const std::string& key, std::string_view value);

// Like set_document_value(), but writes a YAML value that ends with a newline as a block scalar.
Result<std::string> set_document_value_multiline(ConfigFormat format, std::string_view content,
                                                 std::size_t document_index, const std::string& key,
                                                 const std::string& value);

}  // namespace cc
