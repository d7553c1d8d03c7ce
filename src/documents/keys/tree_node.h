// Documents as trees whose scalars are text in the form that Spring Boot writes. Only for the parsers in this folder;
// other code uses document_tree.h.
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
using TreePtr = std::shared_ptr<const TreeNode>;  // shared by the aliases of YAML

enum class TreeKind { text, value, null, list, map };  // value: a number, true or false
struct TreeNode {
  TreeKind kind = TreeKind::null;
  std::string text{};
  std::vector<std::pair<TreePtr, TreePtr>> items{};  // key, value; the keys of a list are null
  std::uint64_t position = 0;                           // position in the text, for offset_of() in document_tree.h
  // For verbatim_keys.h. Of a scalar: its notation, if readers can disagree about it. Of a list or map: its tag.
  std::string literal{};
};

TreePtr make_text_node(std::string text, std::uint64_t position = 0, std::string_view literal = {});
TreePtr make_value_node(std::string text, std::uint64_t position = 0, std::string_view literal = {});
TreePtr make_null_node(std::uint64_t position = 0);
// An unquoted scalar of YAML 1.1: a number, true, false, null or text.
TreePtr resolve_plain_scalar(std::string_view text, std::uint64_t position = 0);
// A function like resolve_plain_scalar(), for the rules of another parser.
using ScalarResolver = std::function<TreePtr(std::string_view text, std::uint64_t position)>;
// Convert the values of !!int and !!float. nullopt if the text is not such a number.
std::optional<std::string> normalize_yaml_int(std::string_view text);
std::optional<std::string> normalize_yaml_float(std::string_view text);
// In the format of java.lang.Double: "1000.0", "1.0E10", "Infinity".
std::string format_java_double(double value);

// The key of a map as a part of a flat key. One that is not a text is in brackets: "[404]".
std::string format_key_segment(const TreeNode& key);

// Each function takes content that passes check_format(), without its byte order mark.
std::vector<TreePtr> parse_yaml_trees(std::string_view content,
                                const ScalarResolver& resolve_scalar = resolve_plain_scalar);  // without empty documents
TreePtr parse_json_tree(std::string_view content, bool with_positions = false);  // positions need a second pass over the text
TreePtr parse_toml_tree(std::string_view content);
// `offsets`, if not null, receives the start of the line of each key, in the order of the keys. Once the keys
// of lists exceed kMaxFlattenedBytes, the rest of each list is one item.
std::vector<FlatKeys> parse_properties(std::string_view content, std::vector<std::size_t>* offsets = nullptr);

// The same for each format with is_untyped_format().
std::vector<FlatKeys> parse_untyped_documents(Format format, std::string_view content, std::vector<std::size_t>* offsets);

// Converts flat keys to nested ones, as nested_keys.h does; the last of equal keys is used. `offsets`: the position
// of each key.
TreePtr build_nested_tree(const FlatKeys& keys, std::span<const std::size_t> offsets);

}  // namespace cc
