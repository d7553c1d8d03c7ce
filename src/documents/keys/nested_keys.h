// Converts flat keys back to a document and replaces their placeholders, for users and scripts that read the configs
// of an application as one file.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "documents/formats/document.h"
#include "documents/keys/flat_keys.h"

namespace cc {

// Replaces `${key}` and `${key:default}` by values. Does not change placeholders of unknown keys, and those that
// contain themselves; `\${` becomes `${`. Returns exhausted if the values would be larger than kMaxFlattenedBytes.
Result<FlatKeyValues> resolve_placeholders(const FlatKeyValues& keys);
// `lookup` returns the key for the name in a placeholder, or null.
using KeyLookup = std::function<const FlatKeyValue*(std::string_view key)>;
// `keys` must outlive the result.
KeyLookup make_key_lookup(const FlatKeyValues& keys);
Result<FlatKeyValues> resolve_placeholders(const FlatKeyValues& keys, const KeyLookup& lookup);
// Like resolve_placeholders(), but for a single string. `max_bytes` limits the work.
Result<std::string> resolve_text_placeholders(std::string_view text, const KeyLookup& lookup,
                                              std::size_t max_bytes = kMaxFlattenedBytes);
Result<std::string> resolve_text_placeholders(std::string_view text, const FlatKeyValues& keys);

// {"server.hosts[0]":"a"}
std::string to_flat_json(const FlatKeyValues& keys);
// Converts server.hosts[0]=a to {"server":{"hosts":["a"]}}. Keys that conflict with each other stay flat:
// `cache` and `cache.ttl` are two members. Numbers and booleans keep their types; all other values are texts.
std::string to_nested_json(const FlatKeyValues& keys);
std::string to_nested_yaml(const FlatKeyValues& keys);

// Nests the keys of a properties or env document in the same way; the last of equal keys is used. Leaves the other
// formats alone.
void nest_keys(Document& document);

// Whether the text is a number of JSON, true or false that is parsed back to the same text.
bool is_number_or_boolean(std::string_view text);
// Returns `text` unquoted if all YAML parsers read it as that string, and as a JSON string otherwise.
std::string format_yaml_string(std::string_view text);

}  // namespace cc
