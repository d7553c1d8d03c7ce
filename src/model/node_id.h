// The operator-facing identity of a node, set by raft.node_id.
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

// A name such as "node-a", or a number. It stays the same even if the node loses its data directory. An empty ID, which
// the number 0 also produces, means "no node".
class NodeId {
 public:
  NodeId() = default;
  template <std::same_as<int> Number>
  NodeId(Number number) : text_(number == 0 ? std::string() : std::to_string(number)) {}
  // Accepts a number from 1 to 2^32, or a name of at most 63 letters, digits, "-", "_" and "." that starts with a
  // letter and does not end in ".". Otherwise fails with invalid_argument, mentioning `field_name`.
  static Result<NodeId> parse(std::string_view text, std::string_view field_name);
  // REQUIRES: `text` is empty or would be accepted by parse().
  static NodeId from_unchecked(std::string text);

  const std::string& text() const { return text_; }
  bool empty() const { return text_.empty(); }
  std::uint64_t to_number_or_zero() const;  // Returns 0 unless the ID is numeric.

  friend bool operator==(const NodeId&, const NodeId&) = default;
  // Numbers are sorted by value, before names.
  friend std::strong_ordering operator<=>(const NodeId& a, const NodeId& b);

 private:
  std::string text_;
};

// Validates raft.site. Fails with invalid_argument unless it consists of 0 to 63 letters, digits, "-", "_" and ".".
Result<> validate_site_name(std::string_view text);

// Encodes a name as a JSON string, a numeric ID as a JSON number, and an empty ID as 0.
boost::json::value to_json(const NodeId& node);

}  // namespace cc

template <>
struct fmt::formatter<cc::NodeId> : formatter<std::string_view> {
  auto format(const cc::NodeId& id, format_context& context) const {
    return formatter<std::string_view>::format(id.text(), context);
  }
};
