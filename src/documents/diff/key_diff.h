// The comparison of two contents by key. Compare, previews, reviews, messages and summaries all show its rows.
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

// One row. Items and documents have the numbers of the new content; only what was removed has those of the old one.
// So a removed row can have the same key as another row.
struct ChangedKey {
  enum class Kind {
    value_changed,  // `before` and `after` are as format_display_value() writes them
    whole_item,     // a new or removed list item, document or line, as a whole: "{id: cart, path: /cart}"
    moved,          // an item, a document, a line or a key has another place; `before` and `after` name the places
  };

  // The flat key, with format_document_suffix(): "a.b (document 2)". A whole document is "(document 2)". In XML and
  // text, the key of ../keys/text_values.h, or "line 7".
  std::string key{};
  std::optional<std::string> before{}, after{};  // nullopt if the key does not exist
  Kind kind = Kind::value_changed;
  FlatKeyValues item_values{};  // of an item or a document: its values, with their flat keys. Judge secrets by these
  std::string item_name{};  // what identifies the list item or document around a value, such as its id. It is a value
  std::size_t line = 0;     // only in XML and text, from 1
};

// All differences of values as ../keys/verbatim_keys.h has them, sorted by key; list items and documents are paired by
// key_matching.h. Types and notations do not count if only one side is properties. XML and text are compared by lines,
// in their order. Empty if the contents differ at most in layout, comments of keyed formats, or the order of keys.
//
// With a `mask`, it stands for each value that looks like a password, for rows that go to the log of a pipeline.
// `normalize_name` is for the contents of two environments. With it, two lines that have one key are also one row if
// they differ in more than the value, for example in a comment.
//
// Returns nullopt if `deadline` passes. Takes near-linear time. requires: both are empty or pass validate_syntax()
std::optional<std::vector<ChangedKey>> diff_keys(Format old_format, std::string_view before, Format new_format,
                                                 std::string_view after, const Deadline& deadline = {},
                                                 std::string_view mask = {},
                                                 const KeyMatching::NameNormalizer& normalize_name = {});

// Whether diff_keys() has no row for two values.
bool is_same_value(Format old_format, const FlatKeyValue& before, Format new_format, const FlatKeyValue& after);
// A value so that its type shows: null, [], {}, and quotes around a text that looks like another type, such as "7".
std::string format_display_value(Format format, const FlatKeyValue& value);
// "" for the first document, which has the index 0, then " (document 2)".
std::string format_document_suffix(std::size_t document_index);

}  // namespace cc
