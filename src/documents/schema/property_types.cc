#include "documents/schema/property_types.h"

#include <charconv>
#include <string>
#include <string_view>
#include <utility>

#include "base/text/text.h"
#include "documents/keys/value_kind.h"

namespace cc::schema {
namespace {

bool is_plain_number(std::string_view text) {
  if (text.empty() || text.find_first_not_of("0123456789+-.eE") != std::string_view::npos) return false;
  double number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error != std::errc::invalid_argument && end == text.data() + text.size();
}

}  // namespace

std::vector<DocumentNode> possible_coercions(const DocumentNode& string_node, NodeArena& arena) {
  std::vector<DocumentNode> coercions;
  const std::string_view word = trim(string_node.text);
  const auto make = [&](NodeKind kind, std::string_view value) {
    return DocumentNode{.kind = kind, .offset = string_node.offset, .text = value, .value = value};
  };
  if (is_plain_number(word)) coercions.push_back(make(NodeKind::number, word));
  if (word == "true" || word == "false") coercions.push_back(make(NodeKind::boolean, word));
  coercions.push_back(string_node);
  if (is_in_word_list(word, "true on yes 1")) coercions.push_back(make(NodeKind::boolean, "true"));
  if (is_in_word_list(word, "false off no 0")) coercions.push_back(make(NodeKind::boolean, "false"));
  std::vector<ChildNode> items;
  if (!word.empty()) {
    for (const std::string_view item : split(word, ','))
      items.push_back({.value = arena.make(make(NodeKind::string, trim(item)))});
  }
  coercions.emplace_back(make(NodeKind::list, "")).children = arena.copy(items);
  return coercions;
}

}  // namespace cc::schema
