#include "contract/record.h"

#include <algorithm>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "contract/errors.h"

namespace cc::contract {
namespace {

constexpr std::size_t kTypicalFieldCount = 16;

void collect_fields(FieldDescriptor::Location location, const RecordDescriptor& descriptor, void* value,
                    std::vector<BoundField>& out) {
  for (const FieldDescriptor& field : descriptor.fields) {
    if (field.flattened_record == nullptr && field.location != location) continue;
    void* const member = value != nullptr ? field.get_member(value) : nullptr;
    if (field.flattened_record != nullptr) {
      collect_fields(location, *field.flattened_record, member, out);
    } else {
      if (out.empty()) out.reserve(kTypicalFieldCount);
      out.push_back({field, member});
    }
  }
}

bool is_empty_value(const json::value& value) {
  if (value.is_string()) return value.get_string().empty();
  if (value.is_array()) return value.get_array().empty();
  if (value.is_object()) return value.get_object().empty();
  return value.is_null() || value == false || value == 0 || value == 0.0;
}

Result<> reject_unknown_members(const std::vector<BoundField>& fields, const json::object& input) {
  std::vector<std::string_view> known;
  known.reserve(fields.size());
  for (const BoundField& bound : fields)
    known.push_back(bound.field.name);
  for (const auto& member : input) {
    const std::string_view name = member.key();
    if (std::ranges::none_of(fields, [&](const BoundField& bound) { return bound.field.name == name; }))
      return fail(errors::UnknownMember{.name = name, .known = known});
  }
  return {};
}

}  // namespace

std::vector<BoundField> bind_fields(FieldDescriptor::Location location, const RecordDescriptor& descriptor,
                                    const void* value) {
  std::vector<BoundField> out;
  collect_fields(location, descriptor, const_cast<void*>(value), out);  // only callers that own the value change it
  return out;
}

Result<> run_validators(const RecordDescriptor& descriptor, const void* value) {
  for (const FieldDescriptor& field : descriptor.fields)
    if (field.flattened_record != nullptr)
      TRYV(run_validators(*field.flattened_record, field.get_member(const_cast<void*>(value))));
  return descriptor.validate != nullptr ? descriptor.validate(value) : Result<>();
}

std::optional<json::value> encode_field(const BoundField& bound_field) {
  const Codec& codec = *bound_field.field.codec;
  if (bound_field.field.presence != FieldDescriptor::Presence::omit_empty) return codec.encode(bound_field.value);
  if (codec.is_set != nullptr && !codec.is_set(bound_field.value)) return std::nullopt;
  json::value encoded = codec.encode(bound_field.value);
  if (codec.is_set == nullptr && is_empty_value(encoded)) return std::nullopt;
  return encoded;
}

json::value encode_record(const RecordDescriptor& descriptor, const void* value) {
  const auto fields = bind_fields(FieldDescriptor::Location::body, descriptor, value);
  json::object out(fields.size());
  for (const BoundField& bound : fields) {
    auto encoded = encode_field(bound);
    if (!encoded) continue;
    out.emplace(bound.field.name, *std::move(encoded));
  }
  return out;
}

Result<> decode_members(const RecordDescriptor& descriptor, const json::object& input, void* out, DecodeMode mode) {
  const auto fields = bind_fields(FieldDescriptor::Location::body, descriptor, out);
  const bool strict = mode == DecodeMode::strict;
  if (strict) TRYV(reject_unknown_members(fields, input));
  for (const auto& [field, value] : fields) {
    const json::value* const provided = input.if_contains(field.name);
    const bool is_nullable = field.presence == FieldDescriptor::Presence::nullable;
    if (provided == nullptr && (is_nullable || field.presence == FieldDescriptor::Presence::required))
      return fail(errors::MissingMember{.name = field.name, .type = describe_kind(field.codec->kind)});
    if (provided == nullptr || (provided->is_null() && (is_nullable || !strict))) continue;
    TRYV(decode_value(*field.codec, *provided, value, field.name, mode));
  }
  return {};
}

Result<> decode_record(const RecordDescriptor& descriptor, const json::value& input, void* out, DecodeMode mode) {
  TRYV(decode_members(descriptor, input.get_object(), out, mode));
  return mode == DecodeMode::strict ? run_validators(descriptor, out) : Result<>();
}

json::object make_field_schema(const FieldDescriptor& field, json::object& named_schemas) {
  json::object schema = field.codec->make_schema(named_schemas);
  if (!field.schema_keywords.empty()) {
    const json::value schema_keywords = json::parse(field.schema_keywords);
    for (const auto& keyword : schema_keywords.as_object())
      schema[keyword.key()] = keyword.value();
  }
  if (field.presence != FieldDescriptor::Presence::nullable) return schema;
  json::value* const type = schema.if_contains("type");
  if (type == nullptr || schema.contains("enum"))
    return {{"oneOf", json::array{std::move(schema), json::object{{"type", "null"}}}}};
  *type = json::array{*type, "null"};
  return schema;
}

json::object add_named_schema(json::object& named_schemas, std::string_view name, json::object schema) {
  named_schemas[name] = std::move(schema);
  return {{"$ref", fmt::format("#/components/schemas/{}", name)}};
}

json::object make_record_schema(const RecordDescriptor& descriptor, json::object& named_schemas) {
  json::object properties;
  json::array required;
  for (const auto& [field, value] : bind_fields(FieldDescriptor::Location::body, descriptor, nullptr)) {
    json::object property = make_field_schema(field, named_schemas);
    if (!field.description.empty()) property["description"] = field.description;
    properties[field.name] = std::move(property);
    if (field.presence == FieldDescriptor::Presence::required || field.presence == FieldDescriptor::Presence::nullable)
      required.emplace_back(field.name);
  }
  json::object schema{{"type", "object"}};
  if (!descriptor.metadata.description.empty()) schema["description"] = descriptor.metadata.description;
  if (!required.empty()) schema["required"] = std::move(required);
  schema["properties"] = std::move(properties);
  return descriptor.metadata.name.empty()
             ? schema
             : add_named_schema(named_schemas, descriptor.metadata.name, std::move(schema));
}

json::value make_record_example(const RecordDescriptor& descriptor) {
  return descriptor.metadata.example.empty() ? json::value() : json::parse(descriptor.metadata.example);
}

}  // namespace cc::contract
