// Compares two contents key by key. Comparisons, previews, reviews, notifications and summaries all show these rows.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/deadline.h"
#include "documents/diff/key_matching.h"
#include "documents/keys/flat_keys.h"
#include "model/types.h"

namespace cc {

class ParsedConfig;

// One row of a diff. List items and documents are numbered as in the new content, except that removed ones keep their
// old numbers. A removed row can therefore have the same key as another row.
struct ChangedKey {
  enum class Kind {
    value_changed,          // `before` and `after` come from format_display_value()
    item_added_or_removed,  // a new or removed list item, document or line, as a whole: "{id: cart, path: /cart}"
    moved,                  // an item, document, line or key has moved; `before` and `after` describe its positions
  };

  // The flat key, with format_document_number_suffix(): "a.b (document 2)". A whole document is "(document 2)". In XML
  // and text, the key of ../keys/text_values.h, or "line 7".
  std::string key{};
  std::optional<std::string> before{}, after{};  // nullopt if the key does not exist
  Kind kind = Kind::value_changed;
  // The keys and values inside a whole item or document. Use these to decide whether the row contains a secret.
  FlatKeyValues item_values{};
  // The value that identifies the enclosing list item or document, such as its id.
  std::string item_name{};
  std::size_t line = 0;  // 1-based; only set for XML and text
};

// Returns the changed values, as written (../keys/verbatim_keys.h), sorted by key. List items and documents are paired
// by KeyMatching. If exactly one side is properties, types and notations are ignored. XML and text are compared line by
// line, in order. The result is empty if only the layout, the key order or the comments of a keyed format differ.
//
// A non-empty `password_mask` replaces every value that looks like a password, for rows that end up in a pipeline's
// log. Pass `normalize_name` when comparing two environments. Two lines with the same key then form one row even if
// more than the value differs, such as a comment.
//
// Returns nullopt if `deadline` passes. Takes near-linear time.
// requires: each content is empty or passes validate_syntax()
std::optional<std::vector<ChangedKey>> diff_keys(ConfigFormat old_format, std::string_view before,
                                                 ConfigFormat new_format, std::string_view after,
                                                 const Deadline& deadline = {}, std::string_view password_mask = {},
                                                 const KeyMatching::NameNormalizer& normalize_name = {});
std::optional<std::vector<ChangedKey>> diff_keys(const ParsedConfig& before, const ParsedConfig& after,
                                                 const Deadline& deadline = {}, std::string_view password_mask = {},
                                                 const KeyMatching::NameNormalizer& normalize_name = {});
// Returns the rows of diff_keys() in no particular order, for callers that do not show them.
std::optional<std::vector<ChangedKey>> diff_keys_unsorted(const ParsedConfig& before, const ParsedConfig& after,
                                                          const Deadline& deadline = {},
                                                          const KeyMatching::NameNormalizer& normalize_name = {});

// Returns true if diff_keys() treats the two values as equal.
bool is_same_value(ConfigFormat old_format, const FlatKeyValue& before, ConfigFormat new_format,
                   const FlatKeyValue& after);
// Formats a value so that its type is visible: null, [], {}, or quotes around a string such as "7".
std::string format_display_value(ConfigFormat format, const FlatKeyValue& value);
// Returns "" for index 0, " (document 2)" for index 1, and so on.
std::string format_document_number_suffix(std::size_t document_index);

}  // namespace cc
