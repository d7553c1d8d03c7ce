// Computes the edits of a text that replace, add or remove a key. Edits are best effort, which is safe because the
// caller parses and verifies the result. Internal to this directory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "documents/edit/copy_keys.h"
#include "documents/formats/document.h"
#include "documents/keys/key_locations.h"
#include "documents/keys/quoted_string.h"

namespace cc {

struct TextEdit {
  static constexpr std::size_t kInnermost = SIZE_MAX;

  TextRange range;
  std::string replacement;
  // The rest is for several insertions at one position.
  std::string separator{};         // ends the line before them, so it is written only once
  std::size_t depth = kInnermost;  // what belongs to an inner collection comes first
};
// Line ends in the replacements become those of `content`.
std::string apply_edits(std::string_view content, std::vector<TextEdit> edits);

// The notation of a value.
struct Literal {
  std::optional<std::string> text{};  // for any position; nullopt for a collection without brackets
  std::string yaml_lines{};           // if it has lines of its own: what follows the colon of a key in the first column
};
Literal extract_literal(const Document& source, const KeyLocation& key);
// Returns the YAML tag that is directly before the value, with its whitespace: "!Ref ".
std::string_view tag_before(const Document& document, const DocumentNode& value);

// The position of a new key.
struct InsertionPoint {
  const KeyLocation* parent = nullptr;    // null if the content has no document
  const KeyLocation* previous = nullptr;  // a child of `parent`; null if there is none
  std::vector<std::string> names{};       // as literals: the maps to create, then the key; none for an item of a list
};

// These return nullopt if the edit is impossible. The last two are for YAML, JSON and TOML.
std::optional<TextEdit> replace_value(const Document& target, const KeyLocation& key, const Literal& literal);
std::optional<TextEdit> insert_key(const Document& target, const InsertionPoint& point, const Literal& literal);
// Also removes maps that are empty afterwards.
std::optional<std::vector<TextEdit>> erase_keys(const Document& target, std::span<const KeyLocation* const> keys);
// Returns true if further keys can be inserted at `point` by the same call of apply_edits() as `insertion`.
bool can_repeat_insertion(const InsertionPoint& point, const TextEdit& insertion);

// Properties and env have one key per line, so this function copies all keys in one call.
std::vector<TextEdit> copy_lines(const Document& target, const Document& source, std::span<const KeyCopySpec> keys);
// Returns the edit that adds `lines` after the line that contains `pos`.
TextEdit insert_lines_after(const Document& target, std::size_t pos, std::string lines, std::size_t depth = 0);

// The beginning of the line that contains `pos`, and that of the next line.
std::size_t line_start(std::string_view content, std::size_t pos) noexcept;
std::size_t next_line_start(std::string_view content, std::size_t pos) noexcept;

}  // namespace cc
