// Locates keys in a text, and computes edits that replace, add or remove a key. Edits are best effort, which is safe
// because the caller parses and verifies the result. Internal to this directory.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "documents/edit/copy_keys.h"

namespace cc {

struct TextSpan {
  std::size_t offset = 0, size = 0;
};

// A key of a map with its value, or an item of a list.
struct KeyLocation {
  static constexpr std::size_t kNoIndex = static_cast<std::size_t>(-1);
  enum class Kind : unsigned char { scalar, list, map };

  std::size_t document_index = 0;
  std::string key;                      // as named by flatten_config()
  std::size_t parent_index = kNoIndex;  // the entry that contains it; kNoIndex for the top level
  Kind kind = Kind::scalar;
  bool is_list_item = false;
  bool in_flow_collection = false;  // the map or list that contains it has brackets
  std::size_t name_begin = 0;       // position of its name
  std::size_t name_end = 0;         // in YAML, the position after the colon
  // Nullopt if the value cannot be replaced separately, because it has its own lines.
  std::optional<TextSpan> value_span{};
  std::string tag{};  // in YAML, the tag directly before `value_span`, with its whitespace: "!Ref "
};

struct IndexedDocument {
  IndexedDocument(std::string text, std::vector<KeyLocation> keys);

  // The index of an entry, or kNoIndex. For duplicate keys the last one, because its value is used.
  std::size_t find_key_index(std::size_t document_index, std::string_view key) const;
  std::string_view slice(TextSpan span) const { return std::string_view(content).substr(span.offset, span.size); }

  std::string content;
  std::vector<KeyLocation> keys;  // in the order of the text

 private:
  std::map<std::pair<std::size_t, std::string>, std::size_t, std::less<>> index_by_key_;
};

struct TextEdit {
  std::size_t offset = 0, size = 0;
  std::string replacement;
};

// Edits for one format. The functions return nullopt if the edit is impossible.
class KeyEditor {
 public:
  virtual ~KeyEditor() = default;
  virtual std::vector<KeyLocation> locate_keys(std::string_view content) const = 0;
  // Replaces the value of `target_key` by that of `source_key`, a key of `source`.
  virtual std::optional<TextEdit> replace_value(const IndexedDocument& target, const KeyLocation& target_key,
                                                const IndexedDocument& source, const KeyLocation& source_key) const = 0;
  // Adds `source_key`, a key of `source`, as `key`.
  virtual std::optional<TextEdit> add_key(const IndexedDocument& target, std::size_t document_index,
                                          std::string_view key, const IndexedDocument& source,
                                          const KeyLocation& source_key) const = 0;
  // Also removes maps that are empty afterwards.
  virtual std::optional<TextEdit> remove_key(const IndexedDocument& target, const KeyLocation& target_key) const = 0;
};
const KeyEditor& yaml_key_editor();
const KeyEditor& json_key_editor();
const KeyEditor& toml_key_editor();
// requires: `format` is YAML, JSON or TOML
const KeyEditor& get_key_editor(ConfigFormat format);

// The properties and env formats are line-based, so these functions copy all keys in one call.
std::vector<TextEdit> copy_property_lines(std::string_view target, std::string_view source,
                                          std::span<const KeyCopySpec> keys);
std::vector<TextEdit> copy_env_lines(std::string_view target, std::string_view source,
                                     std::span<const KeyCopySpec> keys);

// The position for a new key.
struct InsertionPoint {
  std::size_t parent_index = KeyLocation::kNoIndex;  // the map in `target`
  // Missing maps, as in `source`, that must be created in it, the outermost first.
  std::vector<const KeyLocation*> missing_parents{};
  std::vector<std::size_t> sibling_indexes{};  // existing keys of the map
  // The sibling before the new key; kNoIndex if the map is empty.
  std::size_t previous_sibling_index = KeyLocation::kNoIndex;
};
std::optional<InsertionPoint> find_insertion_point(const IndexedDocument& target, std::size_t document_index,
                                                   std::string_view key, const IndexedDocument& source,
                                                   const KeyLocation& source_key);

// The outermost map that contains only this key, or the key itself.
const KeyLocation& find_outermost_removable_key(const IndexedDocument& document, const KeyLocation& key);

// Removes a key from a map in brackets, with the comma beside it.
std::optional<TextEdit> remove_flow_entry(const IndexedDocument& document, const KeyLocation& key);

// Joins "server" and "port" to "server.port".
std::string join_key_path(const std::string& path, const std::string& name);

// The beginning of the line that contains `pos`, and that of the next line.
std::size_t line_start(std::string_view content, std::size_t pos) noexcept;
std::size_t next_line_start(std::string_view content, std::size_t pos) noexcept;
// Adds or removes spaces at the beginning of all lines except the first.
std::string shift_indentation(std::string_view text, std::ptrdiff_t columns);

}  // namespace cc
