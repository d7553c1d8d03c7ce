// Workarounds for bugs of yaml-cpp with strings, for all code that parses YAML with it.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "documents/formats/yaml_visitor.h"

namespace cc {

// yaml-cpp treats a question mark in an unquoted string between brackets as the start of a key: [http://host/a?b=1].
// The question mark is replaced by this character, which YAML forbids; postprocess_yaml_scalar() restores it.
inline constexpr char kYamlQuestionMarkPlaceholder = '\x01';

// A filler character; postprocess_yaml_scalar() removes it.
inline constexpr char kYamlPaddingChar = '\x02';

// Whether the question mark is part of a string. At the beginning of a line, an item or a tag it is not.
bool is_question_mark_in_scalar(std::string_view content, std::size_t offset);

// Replaces each single \r by a line end: in YAML it ends a line, but yaml-cpp treats it as a space.
// `next_char`: the character after the chunk, or 0.
void replace_lone_carriage_returns(std::string& chunk, char next_char) noexcept;

// yaml-cpp rejects a surrogate pair of escapes, \ud83d\ude00, which is valid JSON and accepted by most parsers. Returns
// the character of the pair at the start of the text; nullopt if there is none.
inline constexpr std::size_t kEscapedSurrogatePairLength = 12;  // bytes of both escapes
std::optional<char32_t> decode_surrogate_pair(std::string_view text);

// Joins the pairs in `chunk`, which begins at that offset of the content; its length does not change.
void join_surrogate_pairs(std::string& chunk, std::string_view content, std::size_t offset);

// yaml-cpp takes the column of an anchor or a tag for the indentation around the block text that follows, and then
// rejects the text, unless there is a tab before it:
//   - &build |
//     make
// Returns the offsets of the spaces that a tab may have to replace: a line in the middle of a text can look the same.
std::vector<std::size_t> find_spaces_before_block_scalars(std::string_view content);

// Selects the spaces that precede a node, as opposed to those inside a scalar. `space_offsets` must outlive it.
class YamlLeadingSpaceFinder : public YamlVisitor {
 public:
  explicit YamlLeadingSpaceFinder(const std::vector<std::size_t>& space_offsets) : space_offsets_(space_offsets) {}
  const std::vector<std::size_t>& matched_offsets() const { return matched_offsets_; }

  void on_document(std::size_t) override {}
  void on_anchor(std::string_view, std::size_t) override {}
  void on_node(const YamlNode& node) override;
  void on_collection_end() override {}

 private:
  const std::vector<std::size_t>& space_offsets_;
  std::vector<std::size_t> matched_offsets_;
};

// Returns the content prepared for the parser; offsets do not change. requires: no byte order mark
std::string preprocess_yaml(std::string_view content);

// Returns the real text of a scalar from the parser. yaml-cpp decodes the escapes \N and \_ to one byte each, which
// is invalid UTF-8.
std::string postprocess_yaml_scalar(std::string text);

}  // namespace cc
