#include "contract/record.h"

#include <algorithm>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "contract/errors.h"

namespace cc::contract {
namespace {

constexpr std::size_t kUsualFields = 16;

void add_fields_in(Field::In in, const Record& table, void* value, std::vector<BoundField>& out) {
  for (const Field& field : table.fields) {
    if (field.flattened == nullptr && field.in != in) continue;
    void* const member = value != nullptr ? field.of(value) : nullptr;
    if (field.flattened != nullptr) {
      add_fields_in(in, *field.flattened, member, out);
    } else {
      if (out.empty()) out.reserve(kUsualFields);
      out.push_back({field, member});
    }
  }
}

bool is_blank(const json::value& value) {
  if (value.is_string()) return value.get_string().empty();
  if (value.is_array()) return value.get_array().empty();
  if (value.is_object()) return value.get_object().empty();
  return value.is_null() || value == false || value == 0 || value == 0.0;
}

Result<> refuse_unknown_members(const std::vector<BoundField>& fields, const json::object& from) {
  std::vector<std::string_view> known;
  known.reserve(fields.size());
  for (const BoundField& each : fields)
    known.push_back(each.field.name);
  for (const auto& member : from) {
    const std::string_view name = member.key();
    if (std::ranges::find(known, name) == known.end()) return fail(errors::UnknownMember{.name = name, .known = known});
  }
  return {};
}

}  // namespace

std::vector<BoundField> fields_in(Field::In in, const Record& table, const void* value) {
  std::vector<BoundField> out;
  add_fields_in(in, table, const_cast<void*>(value), out);  // only callers that own the value change it
  return out;
}

Result<> run_checks(const Record& table, const void* value) {
  for (const Field& field : table.fields)
    if (field.flattened != nullptr) TRYV(run_checks(*field.flattened, field.of(const_cast<void*>(value))));
  return table.check != nullptr ? table.check(value) : Result<>();
}

std::optional<json::value> write_field(const BoundField& bound) {
  const Type& type = *bound.field.type;
  if (bound.field.presence != Field::Presence::if_set) return type.write(bound.value);
  if (type.is_set != nullptr && !type.is_set(bound.value)) return std::nullopt;
  json::value written = type.write(bound.value);
  if (type.is_set == nullptr && is_blank(written)) return std::nullopt;
  return written;
}

json::value write_record(const Record& table, const void* value) {
  const auto fields = fields_in(Field::In::body, table, value);
  json::object out(fields.size());
  for (const BoundField& each : fields)
    if (auto written = write_field(each)) out.emplace(each.field.name, *std::move(written));
  return out;
}

Result<> read_members(const Record& table, const json::object& from, void* into, Reading reading) {
  const auto fields = fields_in(Field::In::body, table, into);
  const bool strict = reading == Reading::strict;
  if (strict) TRYV(refuse_unknown_members(fields, from));
  for (const auto& [field, value] : fields) {
    const json::value* const given = from.if_contains(field.name);
    const bool may_be_null = field.presence == Field::Presence::or_null;
    if (given == nullptr && (may_be_null || field.presence == Field::Presence::required))
      return fail(errors::MissingMember{.name = field.name, .type = phrase_of(field.type->kind)});
    if (given == nullptr || (given->is_null() && (may_be_null || !strict))) continue;
    TRYV(read_value(*field.type, *given, value, field.name, reading));
  }
  return {};
}

Result<> read_record(const Record& table, const json::value& from, void* into, Reading reading) {
  TRYV(read_members(table, from.get_object(), into, reading));
  return reading == Reading::strict ? run_checks(table, into) : Result<>();
}

json::object field_schema(const Field& field, json::object& named) {
  json::object schema = field.type->schema(named);
  if (!field.keywords.empty()) {
    const json::value keywords = json::parse(field.keywords);
    for (const auto& keyword : keywords.as_object())
      schema[keyword.key()] = keyword.value();
  }
  if (field.presence != Field::Presence::or_null) return schema;
  json::value* const type = schema.if_contains("type");
  if (type == nullptr || schema.contains("enum"))
    return {{"oneOf", json::array{std::move(schema), json::object{{"type", "null"}}}}};
  *type = json::array{*type, "null"};
  return schema;
}

json::object add_named_schema(json::object& named, std::string_view name, json::object schema) {
  named[name] = std::move(schema);
  return {{"$ref", fmt::format("#/components/schemas/{}", name)}};
}

json::object record_schema(const Record& table, json::object& named) {
  json::object properties;
  json::array required;
  for (const auto& [field, value] : fields_in(Field::In::body, table, nullptr)) {
    json::object property = field_schema(field, named);
    if (!field.description.empty()) property["description"] = field.description;
    properties[field.name] = std::move(property);
    if (field.presence == Field::Presence::required || field.presence == Field::Presence::or_null)
      required.emplace_back(field.name);
  }
  json::object schema{{"type", "object"}};
  if (!table.about.description.empty()) schema["description"] = table.about.description;
  if (!required.empty()) schema["required"] = std::move(required);
  schema["properties"] = std::move(properties);
  return table.about.name.empty() ? schema : add_named_schema(named, table.about.name, std::move(schema));
}

json::value record_example(const Record& table) {
  return table.about.example.empty() ? json::value() : json::parse(table.about.example);
}

}  // namespace cc::contract
