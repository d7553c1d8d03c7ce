#include "documents/schema/canonical.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <limits>
#include <vector>

#include <fmt/format.h>

namespace cc::schema {
namespace {

// The same notation as in the trees of documents: documents/keys/tree_node.h.
double special_number(std::string_view text) {
  if (text == "NaN") return std::numeric_limits<double>::quiet_NaN();
  return text.starts_with('-') ? -std::numeric_limits<double>::infinity() : std::numeric_limits<double>::infinity();
}

bool is_integer_literal(std::string_view text) {
  return text.find_first_not_of("-0123456789") == std::string_view::npos;
}

void append(std::string& out, const TreeNode& node);

void append_text(std::string& out, std::string_view text) {
  out += fmt::format("{}:", text.size());
  out += text;
}

void append_members(std::string& out, const TreeNode& node) {
  std::vector<std::string> members;
  members.reserve(node.children.size());
  for (const auto& [key, value] : node.children) {
    std::string& member = members.emplace_back();
    append_text(member, key_name(*key).value_or("?"));
    append(member, *value);
  }
  std::ranges::sort(members);
  for (const std::string& member : members)
    out += member;
}

void append_number(std::string& out, const TreeNode& node, double number) {
  constexpr double kFits = 9.2e18;  // limit of 64 bits
  if (!is_integer_literal(node.text) && is_integer(node, number) && std::abs(number) < kFits) {
    out += fmt::format("n{};", static_cast<std::int64_t>(number));
  } else if (is_integer_literal(node.text)) {
    out.append("n").append(node.text == "-0" ? "0" : node.text).append(";");
  } else {
    out += fmt::format("n{};", number);
  }
}

void append(std::string& out, const TreeNode& node) {
  switch (node.kind) {
    case TreeNodeKind::string:
      out += 's';
      append_text(out, node.text);
      break;
    case TreeNodeKind::number_or_bool:
      if (const auto number = to_number(node)) {
        append_number(out, node, *number);
      } else {
        out += node.text == "true" ? 't' : 'f';
      }
      break;
    case TreeNodeKind::null:
      out += '0';
      break;
    case TreeNodeKind::list:
      out += '[';
      for (const auto& [unused, value] : node.children)
        append(out, *value);
      out += ']';
      break;
    case TreeNodeKind::map:
      out += '{';
      append_members(out, node);
      out += '}';
      break;
  }
}

}  // namespace

std::optional<double> to_number(const TreeNode& node) {
  if (node.kind != TreeNodeKind::number_or_bool || node.text == "true" || node.text == "false") return std::nullopt;
  double number = 0;
  const char* const end = node.text.data() + node.text.size();
  const auto [stopped, error] = std::from_chars(node.text.data(), end, number);
  if (error == std::errc() && stopped == end && !std::isnan(number)) return number;
  return special_number(node.text);
}

bool is_integer(const TreeNode& node, double parsed_value) {
  return is_integer_literal(node.text) || (std::isfinite(parsed_value) && std::trunc(parsed_value) == parsed_value);
}

std::string to_canonical_string(const TreeNode& node) {
  std::string out;
  append(out, node);
  return out;
}

std::optional<std::string_view> key_name(const TreeNode& key) {
  if (key.kind == TreeNodeKind::list || key.kind == TreeNodeKind::map) return std::nullopt;
  return key.kind == TreeNodeKind::null ? std::string_view("null") : std::string_view(key.text);
}

}  // namespace cc::schema
