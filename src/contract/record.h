// The table of a struct: one line for each member. From it come JSON in both directions, the parameters of a request,
// and the description in openapi.json. The struct stays a plain struct.
//
//   Record describe(Of<Application> of) {
//     return record(of, {.name = "Application", .example = R"({"name": "shop", "team": "sales"})"},
//                   member<&Application::name>("name"),
//                   member<&Application::readers>("parsers", "The parsers that read its configs").omit_empty(),
//                   hidden<&Application::revision>());
//   }
//
// A table that lacks a member of its struct does not compile.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "contract/codec.h"

namespace cc::contract {

struct RecordDescriptor;

struct FieldDescriptor {
  enum class Location : unsigned char { body, path, query, header, raw_body, none };
  enum class Presence : unsigned char { required, omit_empty, defaulted, nullable };

  Location location = Location::body;
  Presence presence = Presence::required;
  std::string_view name, description;
  std::string_view former_name{};  // see FieldBuilder::formerly()
  bool writes_former_name = false;
  std::string_view schema_keywords;  // JSON: further keywords of its schema
  std::string_view example;          // JSON: of a parameter
  const Codec* codec = nullptr;
  const RecordDescriptor* flattened_record = nullptr;
  void* (*get_member)(void* owner) = nullptr;  // the member of this struct

  bool accepts_name(std::string_view candidate) const {
    return candidate == name || (!former_name.empty() && candidate == former_name);
  }
};

struct RecordDescriptor {
  struct Metadata {
    std::string_view name;  // of its schema; empty: it is described in place
    std::string_view description;
    std::string_view example;  // JSON; required for the body of a request or a response
  };
  Metadata metadata;
  std::vector<FieldDescriptor> fields;
  Result<> (*validate)(const void* value) = nullptr;  // see with_validator()
};

// A line of the table of Owner.
template <class Owner>
struct FieldBuilder {
  FieldDescriptor field;

  // Left out if it is false, 0 or empty; it need not be sent. The default of optionals and of parameters.
  FieldBuilder omit_empty() && { return with_presence(FieldDescriptor::Presence::omit_empty); }
  // Always written, but it need not be sent.
  FieldBuilder defaulted() && { return with_presence(FieldDescriptor::Presence::defaulted); }
  // Always written, and refused if it is missing.
  FieldBuilder required() && { return with_presence(FieldDescriptor::Presence::required); }
  // For an optional: always there, and null if it is empty.
  FieldBuilder nullable() && { return with_presence(FieldDescriptor::Presence::nullable); }
  // Further keywords of its schema, as JSON: {"maximum": 10}. They only describe: the service checks the values.
  FieldBuilder schema(std::string_view schema_keywords) && {
    field.schema_keywords = schema_keywords;
    return *this;
  }
  // Also reads this member of a body under the name that it had in 1.x. If both are present, the current name wins.
  FieldBuilder formerly(std::string_view name) && {
    field.former_name = name;
    return *this;
  }
  // Also writes the member under its former name, which the schema marks as deprecated. Requires formerly().
  FieldBuilder write_both_names() && {
    field.writes_former_name = true;
    return *this;
  }
  // In place of the usual Type. Requires: it is for the C++ type of the member.
  FieldBuilder with_codec(const Codec& codec) && {
    field.codec = &codec;
    return *this;
  }

 private:
  FieldBuilder with_presence(FieldDescriptor::Presence presence) {
    field.presence = presence;
    return *this;
  }
};

template <class T>
concept HasDescriptor = requires { describe(TypeTag<T>()); };

template <HasDescriptor T>
const RecordDescriptor& get_descriptor() {
  static const RecordDescriptor kDescriptor = describe(TypeTag<T>());
  return kDescriptor;
}

namespace detail {

template <class Pointer>
struct MemberPointer;
template <class O, class V>
struct MemberPointer<V O::*> {
  using Owner = O;
  using Value = V;
};
template <auto member>
using OwnerType = MemberPointer<decltype(member)>::Owner;
template <auto member>
using ValueType = MemberPointer<decltype(member)>::Value;

template <auto member>
void* access_member(void* owner) {
  return &(static_cast<OwnerType<member>*>(owner)->*member);
}

template <class T>
constexpr bool kIsOptional = false;
template <class T>
constexpr bool kIsOptional<std::optional<T>> = true;

template <auto member>
FieldBuilder<OwnerType<member>> make_field(FieldDescriptor::Location location, std::string_view name,
                                           std::string_view description, std::string_view example) {
  const bool required = location == FieldDescriptor::Location::path ||
                        (location == FieldDescriptor::Location::body && !kIsOptional<ValueType<member>>);
  return {{.location = location,
           .presence = required ? FieldDescriptor::Presence::required : FieldDescriptor::Presence::omit_empty,
           .name = name,
           .description = description,
           .example = example,
           .codec = &get_codec(TypeTag<ValueType<member>>()),
           .get_member = access_member<member>}};
}

// Initializes any member of an aggregate, so that its members can be counted.
template <class Ignored>
struct AnyMember {
  template <class T>
  operator T() const;
};
template <class T, class... Members>
constexpr bool kHasAtLeastMembers = requires { T{AnyMember<Members>()...}; };

}  // namespace detail

// A member of the JSON body.
template <auto pointer>
auto member(std::string_view name, std::string_view description = {}) {
  return detail::make_field<pointer>(FieldDescriptor::Location::body, name, description, {});
}

// Parameters of a request. `example`: JSON.
template <auto pointer>
auto path_param(std::string_view name, std::string_view description, std::string_view example) {
  return detail::make_field<pointer>(FieldDescriptor::Location::path, name, description, example);
}
template <auto pointer>
auto query_param(std::string_view name, std::string_view description, std::string_view example = {}) {
  return detail::make_field<pointer>(FieldDescriptor::Location::query, name, description, example);
}
template <auto pointer>
auto header_param(std::string_view name, std::string_view description, std::string_view example = {}) {
  return detail::make_field<pointer>(FieldDescriptor::Location::header, name, description, example);
}

// The body of a request as raw bytes, a std::string that a client sends. The server's handler takes the bytes from the
// HTTP request, so that they are not copied. Operation::body describes them.
template <auto pointer>
  requires std::same_as<detail::ValueType<pointer>, std::string>
auto raw_body() {
  return detail::make_field<pointer>(FieldDescriptor::Location::raw_body, {}, {}, {});
}

// A member that the API does not have.
template <auto pointer>
FieldBuilder<detail::OwnerType<pointer>> ignored_member() {
  return {{.location = FieldDescriptor::Location::none}};
}

// The fields of a member, as if they were fields of its owner. `descriptor`: another one than that of its type.
template <auto pointer>
FieldBuilder<detail::OwnerType<pointer>> flattened_member(const RecordDescriptor& descriptor) {
  return {{.flattened_record = &descriptor, .get_member = detail::access_member<pointer>}};
}
template <auto pointer>
auto flattened_member() {
  return flattened_member<pointer>(get_descriptor<detail::ValueType<pointer>>());
}

// The same for a base.
template <class Base, class Owner>
FieldBuilder<Owner> base_fields(TypeTag<Owner>) {
  return {{.flattened_record = &get_descriptor<Base>(),
           .get_member = [](void* owner) -> void* { return static_cast<Base*>(static_cast<Owner*>(owner)); }}};
}

// The order of the fields is that of the JSON.
template <class T, std::same_as<FieldBuilder<T>>... Fields>
RecordDescriptor make_record(TypeTag<T>, RecordDescriptor::Metadata metadata, const Fields&... fields) {
  static_assert(detail::kHasAtLeastMembers<T, Fields...> && !detail::kHasAtLeastMembers<T, Fields..., void>,
                "the table needs one line for each member and each base of the struct");
  return {.metadata = metadata, .fields = {fields.field...}};
}

// Adds a check of the whole value, which the server makes after it has read one.
template <class T, Result<> (*validate)(const T&)>
RecordDescriptor with_validator(RecordDescriptor descriptor) {
  descriptor.validate = [](const void* value) { return validate(*static_cast<const T*>(value)); };
  return descriptor;
}

// A field, and its member in a struct. The member is null if there is no struct.
struct BoundField {
  const FieldDescriptor& field;
  void* value;
};
// The fields in one part of a request, with those of flattened members.
std::vector<BoundField> bind_fields(FieldDescriptor::Location location, const RecordDescriptor& descriptor,
                                    const void* value);
// Runs the checks of the table and of its flattened members.
Result<> run_validators(const RecordDescriptor& descriptor, const void* value);
// The JSON of the member; nullopt if its presence leaves it out.
std::optional<json::value> encode_field(const BoundField& bound_field);
// The field's schema, without its description.
json::object make_field_schema(const FieldDescriptor& field, json::object& named_schemas);
// Returns the reference to it.
json::object add_named_schema(json::object& named_schemas, std::string_view name, json::object schema);
LocalizedMessage describe_kind(Codec::Kind kind);  // "a string"

// These handle the members of the body, and no parameters. Only the first runs no checks.
Result<> decode_members(const RecordDescriptor& descriptor, const json::object& input, void* out, DecodeMode mode);
Result<> decode_record(const RecordDescriptor& descriptor, const json::value& input, void* out, DecodeMode mode);
json::value encode_record(const RecordDescriptor& descriptor, const void* value);
json::object make_record_schema(const RecordDescriptor& descriptor, json::object& named_schemas);
json::value make_record_example(const RecordDescriptor& descriptor);  // null if it has none

template <HasDescriptor T>
const Codec& get_codec(TypeTag<T>) {
  static constexpr Codec kCodec{
      .kind = Codec::Kind::object,
      .encode = [](const void* value) { return encode_record(get_descriptor<T>(), value); },
      .decode = [](const json::value& input, void* out, std::string_view,
                   DecodeMode mode) { return decode_record(get_descriptor<T>(), input, out, mode); },
      .make_schema = [](json::object& named_schemas) { return make_record_schema(get_descriptor<T>(), named_schemas); },
      .make_example = [] { return make_record_example(get_descriptor<T>()); }};
  return kCodec;
}

}  // namespace cc::contract
