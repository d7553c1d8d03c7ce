#include "model/node_id.h"

#include <algorithm>

#include "base/text/text.h"
#include "model/errors.h"
#include "model/noun.h"

namespace cc {
namespace {

constexpr std::uint64_t kLastNumber = std::uint64_t{1} << 32;
constexpr std::size_t kLongestName = 63;  // the same limit as for a host name

bool is_letter(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}
bool is_digit(char c) {
  return c >= '0' && c <= '9';
}
bool is_name_character(char c) {
  return is_letter(c) || is_digit(c) || c == '-' || c == '_' || c == '.';
}

}  // namespace

Result<NodeId> NodeId::parse(std::string_view text, std::string_view what) {
  if (!text.empty() && std::ranges::all_of(text, is_digit)) {
    TRY(const std::uint64_t number, parse_uint(text, what));
    if (number >= 1 && number <= kLastNumber) return of(std::to_string(number));
    return fail(errors::NodeIdOutOfRange{.what = noun(what), .number = number, .last = kLastNumber});
  }
  const bool valid = !text.empty() && text.size() <= kLongestName && is_letter(text.front()) && text.back() != '.' &&
                     std::ranges::all_of(text, is_name_character);
  if (valid) return of(std::string(text));
  return fail(errors::InvalidNodeId{.what = noun(what), .text = printable(text, kLongestName), .limit = kLongestName});
}

NodeId NodeId::of(std::string text) {
  NodeId id;
  id.text_ = std::move(text);
  return id;
}

std::uint64_t NodeId::number() const {
  if (text_.empty() || !is_digit(text_.front())) return 0;
  return parse_uint(text_, "").value_or(0);
}

std::strong_ordering operator<=>(const NodeId& a, const NodeId& b) {
  if (a.number() != 0 && b.number() != 0) return a.number() <=> b.number();
  return a.text_ <=> b.text_;
}

Result<> check_site_name(std::string_view text) {
  if (text.size() <= kLongestName && std::ranges::all_of(text, is_name_character)) return {};
  return fail(errors::InvalidSiteName{.text = printable(text, kLongestName), .limit = kLongestName});
}

boost::json::value to_json(const NodeId& node) {
  if (node.empty() || node.number() != 0) return node.number();
  return boost::json::value(node.text());
}

}  // namespace cc
