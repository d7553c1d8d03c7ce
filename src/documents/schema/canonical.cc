#include "documents/schema/canonical.h"

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <vector>

#include <fmt/format.h>

namespace cc::schema {
namespace {

bool is_integer_literal(std::string_view text) {
  return text.find_first_not_of("-0123456789") == std::string_view::npos;
}

void append(std::string& out, const DocumentNode& node);

void append_text(std::string& out, std::string_view text) {
  out += fmt::format("{}:", text.size());
  out += text;
}

void append_members(std::string& out, const DocumentNode& node) {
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

void append_number(std::string& out, const DocumentNode& node, double number) {
  constexpr double kFits = 9.2e18;  // limit of 64 bits
  if (!is_integer_literal(node.value) && is_integer(node, number) && std::abs(number) < kFits) {
    out += fmt::format("n{};", static_cast<std::int64_t>(number));
  } else if (is_integer_literal(node.value)) {
    out.append("n").append(node.value == "-0" ? "0" : node.value).append(";");
  } else {
    out += fmt::format("n{};", number);
  }
}

void append(std::string& out, const DocumentNode& node) {
  switch (node.kind) {
    case NodeKind::string:
      out += 's';
      append_text(out, node.value);
      break;
    case NodeKind::number:
      append_number(out, node, *to_number(node));
      break;
    case NodeKind::boolean:
      out += node.value == "true" ? 't' : 'f';
      break;
    case NodeKind::null:
      out += '0';
      break;
    case NodeKind::list:
      out += '[';
      for (const auto& [unused, value] : node.children)
        append(out, *value);
      out += ']';
      break;
    case NodeKind::map:
      out += '{';
      append_members(out, node);
      out += '}';
      break;
  }
}

}  // namespace

std::optional<double> to_number(const DocumentNode& node) {
  if (node.kind != NodeKind::number) return std::nullopt;
  // It reads "NaN" and "Infinity" too (see Scalar::value), and rounds what a double cannot hold to infinity or zero.
  return std::strtod(std::string(node.value).c_str(), nullptr);
}

bool is_integer(const DocumentNode& node, double parsed_value) {
  return is_integer_literal(node.value) || (std::isfinite(parsed_value) && std::trunc(parsed_value) == parsed_value);
}

std::string to_canonical_string(const DocumentNode& node) {
  std::string out;
  append(out, node);
  return out;
}

std::optional<std::string_view> key_name(const DocumentNode& key) {
  if (key.kind == NodeKind::list || key.kind == NodeKind::map) return std::nullopt;
  return key.kind == NodeKind::null ? std::string_view("null") : key.value;
}

}  // namespace cc::schema
