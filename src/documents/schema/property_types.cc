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

std::vector<TreeNode> possible_coercions(const TreeNode& text) {
  std::vector<TreeNode> coercions;
  const std::string_view word = trim(text.text);
  const auto add = [&](TreeKind kind, std::string_view value) {
    coercions.push_back({.kind = kind, .text = std::string(value), .position = text.position});
  };
  if (is_plain_number(word) || word == "true" || word == "false") add(TreeKind::value, word);
  add(TreeKind::text, text.text);
  if (is_text_word(word, {"true", "on", "yes", "1"})) add(TreeKind::value, "true");
  if (is_text_word(word, {"false", "off", "no", "0"})) add(TreeKind::value, "false");
  TreeNode list{.kind = TreeKind::list, .position = text.position};
  if (!word.empty()) {
    for (const std::string_view item : split(word, ','))
      list.items.emplace_back(nullptr, make_text_node(std::string(trim(item)), text.position));
  }
  coercions.push_back(std::move(list));
  return coercions;
}

}  // namespace cc::schema
