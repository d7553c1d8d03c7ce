// For copy_keys.cc, set_value.cc and the editors of each format: the positions of keys in a text, and edits that
// replace, add or remove a key. An edit can be wrong, because its caller parses and checks the result.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "documents/keys/copy_keys.h"

namespace cc {

struct TextSpan {
  std::size_t offset = 0, size = 0;
};

// A key of a map with its value, or an item of a list.
struct KeyText {
  static constexpr std::size_t kNone = static_cast<std::size_t>(-1);
  enum class Kind : unsigned char { scalar, list, map };

  std::size_t document = 0;
  std::string key;             // with the name that flatten() gives it
  std::size_t parent = kNone;  // the entry that contains it; kNone for the top level
  Kind kind = Kind::scalar;
  bool is_item = false;             // an item of a list
  bool in_brackets = false;         // the map or list that contains it has brackets
  std::size_t begin = 0;            // position of its name
  std::size_t after_name = 0;       // in YAML, the position after the colon
  std::optional<TextSpan> value{};  // nullopt if the value cannot be replaced separately, because it has its own lines
  std::string tag{};                // in YAML, the tag directly before `value`, with its blanks: "!Ref "
};

struct OutlinedText {
  OutlinedText(std::string text, std::vector<KeyText> keys);

  // The index of an entry, or kNone. For duplicate keys the last one, because its value is used.
  std::size_t find(std::size_t document, std::string_view key) const;
  std::string_view raw(TextSpan span) const { return std::string_view(content).substr(span.offset, span.size); }

  std::string content;
  std::vector<KeyText> keys;  // in the order of the text

 private:
  std::map<std::pair<std::size_t, std::string>, std::size_t, std::less<>> places_;
};

struct TextEdit {
  std::size_t offset = 0, size = 0;
  std::string text;
};

// Edits for one format. The functions return nullopt if the edit is impossible.
class KeyEditor {
 public:
  virtual ~KeyEditor() = default;
  virtual std::vector<KeyText> outline(std::string_view content) const = 0;
  // Replaces the value of `old` by that of `with`, a key of `from`.
  virtual std::optional<TextEdit> replace(const OutlinedText& into, const KeyText& old, const OutlinedText& from,
                                          const KeyText& with) const = 0;
  // Adds `with`, a key of `from`, as `key`.
  virtual std::optional<TextEdit> add(const OutlinedText& into, std::size_t document, std::string_view key,
                                      const OutlinedText& from, const KeyText& with) const = 0;
  // Also removes maps that are empty afterwards.
  virtual std::optional<TextEdit> remove(const OutlinedText& into, const KeyText& old) const = 0;
};
const KeyEditor& yaml_key_editor();
const KeyEditor& json_key_editor();
const KeyEditor& toml_key_editor();
// requires: one of these three formats
const KeyEditor& editor_of(Format format);

// Properties consist of lines, so all keys are copied at once.
std::vector<TextEdit> copy_property_lines(std::string_view into, std::string_view from,
                                          std::span<const CopiedKey> keys);
// Likewise.
std::vector<TextEdit> copy_env_lines(std::string_view into, std::string_view from, std::span<const CopiedKey> keys);

// The position for a new key.
struct PlaceForKey {
  std::size_t parent = KeyText::kNone;    // the map in `into`
  std::vector<const KeyText*> missing{};  // missing maps, as in `from`, that must be created in it, the outermost first
  std::vector<std::size_t> siblings{};    // existing keys of the map
  std::size_t after = KeyText::kNone;     // the sibling before the new key; kNone if the map is empty
};
std::optional<PlaceForKey> place_for_key(const OutlinedText& into, std::size_t document, std::string_view key,
                                         const OutlinedText& from, const KeyText& with);

// The outermost map that contains only this key, or the key itself.
const KeyText& outermost_with_only(const OutlinedText& text, const KeyText& key);

// Removes a key from a map in brackets, with the comma beside it.
std::optional<TextEdit> remove_in_brackets(const OutlinedText& text, const KeyText& key);

// Joins "server" and "port" to "server.port".
std::string key_of_member(const std::string& path, const std::string& name);

// The beginning of the line that contains `at`, and that of the next line.
std::size_t begin_of_line(std::string_view content, std::size_t at) noexcept;
std::size_t end_of_line(std::string_view content, std::size_t at) noexcept;
// Adds or removes blanks at the beginning of all lines except the first.
std::string shift_lines(std::string_view text, std::ptrdiff_t by);

}  // namespace cc
