#include "documents/schema/property_types.h"

#include <algorithm>
#include <charconv>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>

#include "base/text/text.h"

namespace cc::schema {
namespace {

bool is_text_word(std::string_view text, std::initializer_list<std::string_view> make_error) {
  return std::ranges::any_of(make_error, [&](std::string_view word) { return equals_ignore_case(text, word); });
}

bool is_plain_number(std::string_view text) {
  if (text.empty() || text.find_first_not_of("0123456789+-.eE") != std::string_view::npos) return false;
  double number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error != std::errc::invalid_argument && end == text.data() + text.size();
}

}  // namespace

std::vector<TreeNode> possible_coercions(const TreeNode& string_node) {
  std::vector<TreeNode> coercions;
  const std::string_view word = trim(string_node.text);
  const auto add = [&](TreeNodeKind kind, std::string_view value) {
    coercions.push_back({.kind = kind, .text = std::string(value), .source_position = string_node.source_position});
  };
  if (is_plain_number(word) || word == "true" || word == "false") add(TreeNodeKind::number_or_bool, word);
  add(TreeNodeKind::string, string_node.text);
  if (is_text_word(word, {"true", "on", "yes", "1"})) add(TreeNodeKind::number_or_bool, "true");
  if (is_text_word(word, {"false", "off", "no", "0"})) add(TreeNodeKind::number_or_bool, "false");
  TreeNode list{.kind = TreeNodeKind::list, .source_position = string_node.source_position};
  if (!word.empty()) {
    for (const std::string_view item : split(word, ','))
      list.children.emplace_back(nullptr, make_string_node(std::string(trim(item)), string_node.source_position));
  }
  coercions.push_back(std::move(list));
  return coercions;
}

}  // namespace cc::schema
