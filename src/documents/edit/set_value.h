// Changes single values in the text of a config. Everything else, including comments and order, is unchanged.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "base/result.h"
#include "model/types.h"

namespace cc {

struct KeyEdit {
  std::string key;                   // as named by flatten_config(), such as "server.hosts[0]"
  std::optional<std::string> value;  // nullopt removes the key, and the maps that are empty afterwards
  // By default, the one document that has the key, or the first one without profiles for a new key.
  std::optional<std::size_t> document_index{};
  bool add_if_missing = false;
  bool is_string = false;  // write it as a string even if it looks like a number or a boolean
  // Choose the type as for a new key, even if the value is a string now. It corrects a typo that made a number a
  // string.
  bool infers_type = false;
};

// The result has the same flat keys as `content`, except for this key and the aliases of its value. A string stays a
// string, and gets quotes if some parser would read it differently. A number stays a number, and a boolean a boolean.
// A new key is a number or a boolean only if resolve_untyped_scalar() says so. In env, only the references
// of the old value are references in the new one. Removing an item of a list moves the later ones up.
//
// Fails like validate_syntax(); with not_found if the key does not exist; and with invalid_argument if a value is to
// replace a list or a map, or the key is in several documents, or is inside an alias.
Result<std::string> edit_key(ConfigFormat format, std::string_view content, const KeyEdit& edit);

// Has the result of calling edit_key() for each edit in turn, but makes independent edits with one parse. New tables
// of TOML may come in another order. After a failure, `failed` is the index of the edit.
Result<std::string> edit_keys(ConfigFormat format, std::string_view content, std::span<const KeyEdit> edits,
                              std::size_t& failed);

// Like edit_key() for an existing key. For a list of strings or numbers, `value` has the new items, separated by
// commas.
Result<std::string> set_document_value(ConfigFormat format, std::string_view content, std::size_t document_index,
                                       const std::string& key, std::string_view value);

// Changes the strings that are values of a document, and nothing else in it. `transform` is called for each string with
// its unescaped text, and returns the new text, or nullopt to keep it. A changed string gets quotes if the
// format needs them, so whether it can be written does not depend on the new text. In env, references divide a value
// into several strings.
//
// Fails like validate_syntax(), or with invalid_argument for an unquoted string that has several lines in YAML.
using StringTransform = std::function<std::optional<std::string>(std::string_view text)>;
Result<std::string> transform_string_values(ConfigFormat format, std::string_view content,
                                            const StringTransform& transform);
// Returns `text` as transform_string_values() writes it between double quotes, or in properties.
std::string escape_string_value(ConfigFormat format, std::string_view text);

}  // namespace cc
