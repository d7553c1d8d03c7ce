#include "model/node_id.h"

#include <algorithm>

#include "base/text/text.h"
#include "model/errors.h"
#include "model/noun.h"

namespace cc {
namespace {

constexpr std::uint64_t kMaxNodeNumber = std::uint64_t{1} << 32;
constexpr std::size_t kMaxNodeNameBytes = 63;  // the same limit as for a host name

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

Result<NodeId> NodeId::parse(std::string_view text, std::string_view field_name) {
  if (!text.empty() && std::ranges::all_of(text, is_digit)) {
    TRY(const std::uint64_t number, parse_uint(text, field_name));
    if (number >= 1 && number <= kMaxNodeNumber) return from_unchecked(std::to_string(number));
    return fail(errors::NodeIdOutOfRange{.what = localize_noun(field_name), .number = number, .last = kMaxNodeNumber});
  }
  const bool valid = !text.empty() && text.size() <= kMaxNodeNameBytes && is_letter(text.front()) &&
                     text.back() != '.' && std::ranges::all_of(text, is_name_character);
  if (valid) return from_unchecked(std::string(text));
  return fail(errors::InvalidNodeId{.what = localize_noun(field_name),
                                    .text = escape_unprintable(text, kMaxNodeNameBytes),
                                    .limit = kMaxNodeNameBytes});
}

NodeId NodeId::from_unchecked(std::string text) {
  NodeId id;
  id.text_ = std::move(text);
  return id;
}

std::uint64_t NodeId::to_number_or_zero() const {
  if (text_.empty() || !is_digit(text_.front())) return 0;
  return parse_uint(text_, "").value_or(0);
}

std::strong_ordering operator<=>(const NodeId& a, const NodeId& b) {
  if (a.to_number_or_zero() != 0 && b.to_number_or_zero() != 0) return a.to_number_or_zero() <=> b.to_number_or_zero();
  return a.text_ <=> b.text_;
}

Result<> validate_site_name(std::string_view text) {
  if (text.size() <= kMaxNodeNameBytes && std::ranges::all_of(text, is_name_character)) return {};
  return fail(errors::InvalidSiteName{.text = escape_unprintable(text, kMaxNodeNameBytes), .limit = kMaxNodeNameBytes});
}

boost::json::value to_json(const NodeId& node) {
  if (node.empty() || node.to_number_or_zero() != 0) return node.to_number_or_zero();
  return boost::json::value(node.text());
}

}  // namespace cc
