// The one merge of documents, and its views: flat keys, a JSON or YAML document, and the snapshot of a library.
//
// The first document wins. Maps are merged, and an empty heading leaves one alone. Any other value, including a list,
// replaces the one with the same key. Unless two documents are peers, keys are the same if they differ only in case,
// "-" and "_". The key then keeps its first spelling. A variable or a property keeps its own name too, with the same
// value, because programs ask for it by that name.
#pragma once

#include <cstddef>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "documents/keys/flat_keys.h"
#include "documents/merge/decrypted_values.h"
#include "model/types.h"

namespace cc {

struct MergeInput {
  ConfigFormat format = ConfigFormat::yaml;
  std::string_view content;        // the whole config
  std::size_t document_index = 0;  // the index in the result of flatten_config()
  std::size_t peer_group = 0;      // See SelectedDocument.
  bool is_secret = false;          // whether it is a secret config
};

using KeyNames = std::set<std::string, std::less<>>;

struct MergedKeys {
  struct Origin {
    std::size_t input = 0;  // The index of the document that has the value.
    std::string key{};      // As that document spells it.
  };
  FlatKeyValues keys{};           // In the order of their documents, the one with the lowest priority first.
  std::vector<Origin> origins{};  // One for each key. Empty if the merge is that of another product.
  KeyNames variable_names{};      // The keys whose names come from an env file.
  KeyNames literal_keys{};        // The keys whose values do. Their references have been replaced.
  KeyNames secret_keys{};         // The keys whose values come from a secret config, also through such a reference.

  // Returns the keys in a form in which resolve_placeholders() leaves the values of `literal_keys` as they are.
  FlatKeyValues with_literals_escaped() const;
};
// `lookup` has the names that env files refer to and do not define. Fails like render_merged_document().
Result<MergedKeys> merge_keys(std::span<const MergeInput> documents, EnvExpander::Lookup lookup = {});

// Returns `key` in lower case and without `separators`. One between two digits stays: v1_1 is not v11.
std::string normalize_key_spelling(std::string_view key, std::string_view separators);

// Returns the values of `merged` that resolve_placeholders() makes from a value of `merged.secret_keys`.
KeyNames find_values_with_secret_placeholders(const MergedKeys& merged);

// `output_format` is json or yaml. `unresolved_values` and `resolved_values` are the result of merge_keys() before and
// after resolve_placeholders(), or both empty.
//
// A value of properties or env has no type: see resolve_untyped_scalar(). It stays a string if it has quotes or
// replaces a string. An unquoted value of YAML with a placeholder is a number or a boolean if it looks like one. Other
// unquoted values of YAML keep their spelling in YAML. An env file can refer to the names of those that it overrides.
//
// `decrypted` is inserted last. A string of YAML, JSON or TOML that gets a part of it stays a string.
//
// If there are several documents, one that is not a map becomes the member `document`, as in flat keys. Fails like
// validate_syntax(), or with exhausted if the replaced placeholders are too large.
Result<std::string> render_merged_document(std::span<const MergeInput> documents, ConfigFormat output_format,
                                           const FlatKeyValues& unresolved_values = {},
                                           const FlatKeyValues& resolved_values = {},
                                           const DecryptedValues& decrypted = {});

// The members of a library's snapshot, as JSON objects: docs/reference/client-protocol.md.
struct SnapshotValues {
  std::string values;
  std::string literals;  // by JSON Pointer, the text of each number and boolean whose value does not tell it
  std::string formats;   // by JSON Pointer, the format of each value whose parent has another one
  std::vector<std::string> secrets{};  // the JSON Pointers of the scalars that are or contain a secret
  // By JSON Pointer, the decrypted parts of each string in which a reader could find a placeholder or an expression.
  std::map<std::string, DecryptedRanges> decrypted{};
};
// Like render_merged_document(), but the result is always a map. A value with a part of `decrypted` is untyped, so that
// it fills a field of any type. `secret_placeholders` is the result of find_values_with_secret_placeholders().
Result<SnapshotValues> render_snapshot_values(std::span<const MergeInput> documents,
                                              const FlatKeyValues& unresolved_values = {},
                                              const FlatKeyValues& resolved_values = {},
                                              const DecryptedValues& decrypted = {}, KeyNames secret_placeholders = {});

}  // namespace cc
