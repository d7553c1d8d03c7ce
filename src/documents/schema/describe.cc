#include "documents/schema/describe.h"

#include <fmt/format.h>

#include "documents/schema/canonical.h"
#include "documents/schema/subschema.h"
#include "model/quote.h"

namespace cc::schema {

std::uint8_t types_of(const TreeNode& node) {
  switch (node.kind) {
    case TreeKind::text:
      return kString;
    case TreeKind::null:
      return kNull;
    case TreeKind::list:
      return kArray;
    case TreeKind::map:
      return kObject;
    case TreeKind::value:
      break;
  }
  const auto number = number_of(node);
  if (!number) return kBoolean;
  return is_integer(node, *number) ? kInteger : kNumber;
}

std::string describe(const TreeNode& node) {
  switch (node.kind) {
    case TreeKind::text:
      return quote(node.text);
    case TreeKind::null:
      return "null";
    case TreeKind::list:
      return "an array";
    case TreeKind::map:
      return "an object";
    case TreeKind::value:
      break;
  }
  return node.text.substr(0, 80);
}

std::string describe_types(std::uint8_t types) {
  std::vector<std::string_view> names;
  if ((types & kNumber) != 0) {
    names.emplace_back("a number");
  } else if ((types & kInteger) != 0) {
    names.emplace_back("an integer");
  }
  if ((types & kString) != 0) names.emplace_back("a string");
  if ((types & kBoolean) != 0) names.emplace_back("true or false");
  if ((types & kArray) != 0) names.emplace_back("an array");
  if ((types & kObject) != 0) names.emplace_back("an object");
  if ((types & kNull) != 0) names.emplace_back("null");
  std::string out;
  for (std::size_t i = 0; i < names.size(); ++i)
    out.append(i == 0 ? "" : i + 1 == names.size() ? " or " : ", ").append(names[i]);
  return out;
}

std::string describe_values(const std::vector<std::pair<std::string, std::string>>& values) {
  constexpr std::size_t kMostTold = 10;
  if (values.empty()) return "nothing: its schema allows no value";
  if (values.size() == 1) return values.front().second;
  std::string out = "one of ";
  for (std::size_t i = 0; i < values.size() && i < kMostTold; ++i)
    out.append(i == 0 ? "" : ", ").append(values[i].second);
  if (values.size() > kMostTold) out += fmt::format(" and {} more", values.size() - kMostTold);
  return out;
}

bool is_unknown(std::string_view text) {
  const std::size_t begin = text.find("${");
  if (begin != std::string_view::npos && text.find('}', begin) != std::string_view::npos) return true;
  return text.starts_with("{cipher}") || text.contains("SEALED(");
}

}  // namespace cc::schema
