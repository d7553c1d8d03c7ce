// Documents as trees whose scalars are text in the form that Spring Boot writes. Only for the parsers in this
// directory; other code uses document_tree.h.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "documents/keys/flat_keys.h"

namespace cc {

struct TreeNode;
using TreeNodePtr = std::shared_ptr<const TreeNode>;  // shared by the aliases of YAML

enum class TreeNodeKind { string, number_or_bool, null, list, map };
struct TreeNode {
  TreeNodeKind kind = TreeNodeKind::null;
  std::string text{};
  std::vector<std::pair<TreeNodePtr, TreeNodePtr>> children{};  // key, value; the keys of a list are null
  std::uint64_t source_position = 0;  // position in the text, for source_position_to_offset() in document_tree.h
  // A scalar's source text if parsers can disagree about it, or the tag of a list or map. Used by verbatim_keys.h.
  std::string source_text{};
};

TreeNodePtr make_string_node(std::string text, std::uint64_t source_position = 0, std::string_view source_text = {});
TreeNodePtr make_number_or_bool_node(std::string text, std::uint64_t source_position = 0,
                                     std::string_view source_text = {});
TreeNodePtr make_null_node(std::uint64_t source_position = 0);
// An unquoted scalar of YAML 1.1: a number, true, false, null or text.
TreeNodePtr resolve_plain_scalar(std::string_view text, std::uint64_t source_position = 0);
// A function like resolve_plain_scalar(), for the rules of another parser.
using ScalarResolver = std::function<TreeNodePtr(std::string_view text, std::uint64_t position)>;
// Convert the values of !!int and !!float. nullopt if the text is not such a number.
std::optional<std::string> normalize_yaml_int(std::string_view text);
std::optional<std::string> normalize_yaml_float(std::string_view text);
// In the format of java.lang.Double: "1000.0", "1.0E10", "Infinity".
std::string format_java_double(double value);

// The key of a map as a part of a flat key. One that is not a text is in brackets: "[404]".
std::string format_key_segment(const TreeNode& key);

// Each function takes content that passes validate_syntax(), without its byte order mark.
std::vector<TreeNodePtr> parse_yaml_trees(
    std::string_view content,
    const ScalarResolver& resolve_scalar = resolve_plain_scalar);  // without empty documents
// Positions need a second pass over the text.
TreeNodePtr parse_json_tree(std::string_view content, bool with_positions = false);
TreeNodePtr parse_toml_tree(std::string_view content);
// `key_offsets`, if not null, receives the start of the line of each key, in the order of the keys. Once the keys
// of lists exceed kMaxFlattenedBytes, the rest of each list is one item.
std::vector<FlatKeyValues> parse_properties(std::string_view content, std::vector<std::size_t>* key_offsets = nullptr);

// Like parse_properties(), but for any format that satisfies is_key_value_format().
std::vector<FlatKeyValues> parse_key_value_documents(ConfigFormat format, std::string_view content,
                                                     std::vector<std::size_t>* key_offsets);

// Converts flat keys to nested ones, as nested_keys.h does; the last of equal keys is used. `key_offsets`: the position
// of each key.
TreeNodePtr build_nested_tree(const FlatKeyValues& keys, std::span<const std::size_t> key_offsets);

}  // namespace cc
