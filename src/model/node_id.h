// The ID of a node for operators: raft.node_id.
#pragma once

#include <compare>
#include <concepts>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include <boost/json/value.hpp>
#include <fmt/format.h>

#include "base/result.h"

namespace cc {

// A name such as "node-a", or a number. It never changes, even if the node loses its data directory. Empty or 0 for no
// node.
class NodeId {
 public:
  NodeId() = default;
  template <std::same_as<int> Number>
  NodeId(Number number) : text_(number == 0 ? std::string() : std::to_string(number)) {}
  // invalid_argument unless it is a number from 1 to 2^32, or a name: at most 63 letters, digits, "-", "_" and ".",
  // beginning with a letter and not ending in ".". The error contains `field_name`.
  static Result<NodeId> parse(std::string_view text, std::string_view field_name);
  // requires: `text` is empty or valid for parse()
  static NodeId from_unchecked(std::string text);

  const std::string& text() const { return text_; }
  bool empty() const { return text_.empty(); }
  std::uint64_t number() const;  // 0 for a name

  friend bool operator==(const NodeId&, const NodeId&) = default;
  // Numbers are sorted by value, before names.
  friend std::strong_ordering operator<=>(const NodeId& a, const NodeId& b);

 private:
  std::string text_;
};

// raft.site. invalid_argument unless it is empty, or at most 63 letters, digits, "-", "_" and ".".
Result<> validate_site_name(std::string_view text);

// A JSON number if the ID is a number, 0 for no node; otherwise a string.
boost::json::value to_json(const NodeId& node);

}  // namespace cc

template <>
struct fmt::formatter<cc::NodeId> : formatter<std::string_view> {
  auto format(const cc::NodeId& id, format_context& context) const {
    return formatter<std::string_view>::format(id.text(), context);
  }
};
