#include "cli/access/node_converter.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdint>
#include <string>
#include <vector>

#include "base/text/parse_exactly.h"
#include "base/text/text.h"
#include "cli/access/errors.h"
#include "documents/settings/errors.h"

namespace cc::access_files {
namespace {

// Returns null if JSON has no such number. 1.0 becomes 1, so that equal numbers compare equal.
json::value to_json_number(std::string_view text) {
  constexpr double kMaxExactInteger = 9e15;
  if (const auto integer = parse_exactly<std::int64_t>(text)) return *integer;
  if (const auto integer = parse_exactly<std::uint64_t>(text)) return *integer;
  const auto number = parse_exactly<double>(text);
  if (!number || !std::isfinite(*number)) return nullptr;
  if (std::abs(*number) < kMaxExactInteger && std::trunc(*number) == *number) return static_cast<std::int64_t>(*number);
  return *number;
}

json::object convert_mapping(const DocumentNode& node, const json::object& schema, const ReportNode& report) {
  const json::object& properties = get_object(schema, "properties");
  json::object members;
  for (const auto [key, value] : node.children) {
    if (!schema.contains("properties")) {
      members[key->text] = convert_node(*value, get_object(schema, "additionalProperties"), key->text, report);
    } else if (properties.contains(key->text)) {
      members[key->text] = convert_node(*value, get_object(properties, key->text), key->text, report);
    } else {
      std::vector<std::string_view> known;
      for (const auto& property : properties)
        known.emplace_back(property.key());
      const std::string_view near = find_closest_match(key->text, known);
      report(*key, near.empty() ? MessageArg(errors::FieldUnknownKey{.key = key->text, .known = known})
                                : MessageArg(errors::FieldMisspelledKey{.key = key->text, .near = near}));
    }
  }
  for (const std::string& name : get_texts(schema, "required")) {
    if (!members.contains(name) || members.at(name) == json::string())
      report(node, errors::AccessMemberMissing{.name = name});
  }
  return members;
}

}  // namespace

json::value convert_node(const DocumentNode& node, const json::object& schema, std::string_view name,
                         const ReportNode& report) {
  const auto refuse = [&](const MessageArg& problem) {
    report(node, errors::FieldLocation{.location = name, .problem = problem});
    return json::value();
  };
  std::string type = get_text(schema, "type");
  const bool is_any = !schema.contains("type");
  if (const std::vector<std::string> types = get_texts(schema, "type"); !types.empty())
    type = node.has_scalar_value() && types.back() == "string" ? types.back() : types.front();

  if (type == "object" || (is_any && node.kind == NodeKind::map))
    return node.kind == NodeKind::map ? convert_mapping(node, schema, report) : refuse(errors::FieldNotSection{});
  if (type == "array" || (is_any && node.kind == NodeKind::list)) {
    if (node.kind != NodeKind::list && node.kind != NodeKind::null) return refuse(errors::FieldNotList{});
    json::array items;
    for (const ChildNode& item : node.children)
      items.push_back(convert_node(*item.value, get_object(schema, "items"), name, report));
    return items;
  }
  if (node.is_collection()) return refuse(errors::FieldNotSingle{});
  if (node.kind == NodeKind::null) return is_any ? json::value() : refuse(errors::FieldEmpty{});
  if (type == "boolean" || (is_any && node.kind == NodeKind::boolean)) {
    return node.kind == NodeKind::boolean ? json::value(node.value == "true")
                                          : refuse(errors::FieldNotBoolean{.text = node.text});
  }
  if (type == "integer" || type == "number" || (is_any && node.kind == NodeKind::number)) {
    json::value number = node.kind == NodeKind::number ? to_json_number(node.value) : json::value();
    if (type == "integer" && !number.is_int64()) return refuse(errors::FieldNotInteger{.text = node.text});
    if (number.is_null()) return refuse(errors::FieldNotNumber{.text = node.text});
    if (schema.contains("minimum") && number.to_number<double>() < 0) return refuse(errors::FieldNegative{});
    if (const json::value* const limit = schema.if_contains("maximum");
        limit != nullptr && number.to_number<double>() > limit->to_number<double>())
      return refuse(errors::AccessValueTooLarge{.limit = limit->to_number<std::int64_t>()});
    return number;
  }
  if (const auto allowed = get_texts(schema, "enum"); !allowed.empty() && std::ranges::count(allowed, node.text) == 0)
    return refuse(errors::AccessValueNotAllowed{.value = node.text, .values = allowed});
  // To the API an empty scope is no limit, so an unset variable of a template would widen a role or a key.
  constexpr std::array kScopeMembers{"environment", "application", "applications", "team", "holder"};
  if (!is_any && trim(node.text).empty() && std::ranges::count(kScopeMembers, name) != 0)
    return refuse(errors::FieldEmpty{});
  if (get_text(schema, "format") != "date-time") return json::string(node.text);
  const Result<Timestamp> time = parse_timestamp(node.text);
  return time ? json::value(format_timestamp(*time)) : refuse(time.error());
}

}  // namespace cc::access_files
