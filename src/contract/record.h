// A record is a plain struct with a descriptor that lists its members. JSON encoding and decoding, request parameters
// and the schema in openapi.json are all derived from the descriptor:
//
//   RecordDescriptor describe(TypeTag<Application> tag) {
//     return make_descriptor(tag, {.name = "Application", .example = R"({"name": "shop"})"},
//                        member<&Application::name>("name"),
//                        member<&Application::parsers>("parsers", "The parsers that read its configs").omit_empty(),
//                        ignored_member<&Application::revision>());
//   }
//
// A descriptor that omits a member does not compile. Descriptors do not copy their strings, so pass literals.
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
  enum class Presence : unsigned char { required, omit_empty, default_if_absent, nullable };

  Location location = Location::body;
  Presence presence = Presence::required;
  std::string_view name, description;
  std::string_view schema_keywords;  // extra JSON Schema keywords, as JSON
  std::string_view example;          // JSON; only for parameters
  const Codec* codec = nullptr;
  const RecordDescriptor* flattened_record = nullptr;
  void* (*get_member)(void* owner) = nullptr;  // returns the member's address within `owner`
};

struct RecordDescriptor {
  struct Metadata {
    std::string_view name;  // the schema's name; if empty, the schema is inlined
    std::string_view description;
    std::string_view example;  // JSON; required for the body of a request or a response
  };
  Metadata metadata;
  std::vector<FieldDescriptor> fields;
  Result<> (*validate)(const void* value) = nullptr;  // see with_validator()
};

// Describes one member of Owner for make_descriptor().
template <class Owner>
struct FieldBuilder {
  FieldDescriptor field;

  // Omits the field if it is unset (see Codec::is_set), and accepts input without it. This is the default for
  // optionals, query parameters and headers.
  FieldBuilder omit_empty() && { return with_presence(FieldDescriptor::Presence::omit_empty); }
  // Always writes the field, but accepts input without it.
  FieldBuilder default_if_absent() && { return with_presence(FieldDescriptor::Presence::default_if_absent); }
  // Always writes the field, and rejects input without it.
  FieldBuilder required() && { return with_presence(FieldDescriptor::Presence::required); }
  // Like required(), but for a std::optional, which is null in JSON if it is empty.
  FieldBuilder nullable() && { return with_presence(FieldDescriptor::Presence::nullable); }
  // Adds JSON Schema keywords, such as {"maximum": 10}. They are documentation only: the service validates the values.
  FieldBuilder with_schema(std::string_view schema_keywords) && {
    field.schema_keywords = schema_keywords;
    return *this;
  }
  // Overrides the default codec. `codec` must be for the member's C++ type, and outlive the descriptor.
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

// Returns T's descriptor, which is built on first use. Thread-safe.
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
using MemberClass = MemberPointer<decltype(member)>::Owner;
template <auto member>
using MemberValueType = MemberPointer<decltype(member)>::Value;

template <auto member>
void* access_member(void* owner) {
  return &(static_cast<MemberClass<member>*>(owner)->*member);
}

template <class T>
constexpr bool kIsOptional = false;
template <class T>
constexpr bool kIsOptional<std::optional<T>> = true;

template <auto member>
FieldBuilder<MemberClass<member>> make_field(FieldDescriptor::Location location, std::string_view name,
                                             std::string_view description, std::string_view example) {
  const bool required = location == FieldDescriptor::Location::path ||
                        (location == FieldDescriptor::Location::body && !kIsOptional<MemberValueType<member>>);
  return {{.location = location,
           .presence = required ? FieldDescriptor::Presence::required : FieldDescriptor::Presence::omit_empty,
           .name = name,
           .description = description,
           .example = example,
           .codec = &get_codec(TypeTag<MemberValueType<member>>()),
           .get_member = access_member<member>}};
}

// Initializes any member of an aggregate, so that its members can be counted.
template <class Ignored>
struct ConvertibleToAny {
  template <class T>
  operator T() const;
};
template <class T, class... Members>
constexpr bool kHasAtLeastMembers = requires { T{ConvertibleToAny<Members>()...}; };

}  // namespace detail

// Declares a member of the JSON body. It is required unless it is a std::optional.
template <auto pointer>
auto member(std::string_view name, std::string_view description = {}) {
  return detail::make_field<pointer>(FieldDescriptor::Location::body, name, description, {});
}

// These declare request parameters. `example` is JSON.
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

// Declares the string that a client sends as the raw request body. To avoid a copy, the server's handler takes the
// bytes directly from the HTTP request. OperationInfo::openapi_request_body documents them.
template <auto pointer>
  requires std::same_as<detail::MemberValueType<pointer>, std::string>
auto raw_body_field() {
  return detail::make_field<pointer>(FieldDescriptor::Location::raw_body, {}, {}, {});
}

// Declares a member that is not part of the API.
template <auto pointer>
FieldBuilder<detail::MemberClass<pointer>> ignored_member() {
  return {{.location = FieldDescriptor::Location::none}};
}

// Inlines the fields of a nested struct into its owner. `descriptor` overrides the nested type's own descriptor.
template <auto pointer>
FieldBuilder<detail::MemberClass<pointer>> flattened_member(const RecordDescriptor& descriptor) {
  return {{.flattened_record = &descriptor, .get_member = detail::access_member<pointer>}};
}
template <auto pointer>
auto flattened_member() {
  return flattened_member<pointer>(get_descriptor<detail::MemberValueType<pointer>>());
}

// Inlines the fields of a base class.
template <class Base, class Owner>
FieldBuilder<Owner> base_fields(TypeTag<Owner>) {
  return {{.flattened_record = &get_descriptor<Base>(),
           .get_member = [](void* owner) -> void* { return static_cast<Base*>(static_cast<Owner*>(owner)); }}};
}

// Builds a descriptor from one field per member and base class of T. Fields are encoded in the given order.
template <class T, std::same_as<FieldBuilder<T>>... Fields>
RecordDescriptor make_descriptor(TypeTag<T>, RecordDescriptor::Metadata metadata, const Fields&... fields) {
  static_assert(detail::kHasAtLeastMembers<T, Fields...> && !detail::kHasAtLeastMembers<T, Fields..., void>,
                "the table needs one line for each member and each base of the struct");
  return {.metadata = metadata, .fields = {fields.field...}};
}

// Adds a check of the whole record. It runs after strict decoding, so only on the server.
template <class T, Result<> (*validate)(const T&)>
RecordDescriptor with_validator(RecordDescriptor descriptor) {
  descriptor.validate = [](const void* value) { return validate(*static_cast<const T*>(value)); };
  return descriptor;
}

// A field with a pointer to its member in a particular struct. `value` is null if no struct was given.
struct BoundField {
  const FieldDescriptor& field;
  void* value;
};
// Returns the fields at `location`, including flattened ones, bound to the struct `value`, which may be null.
std::vector<BoundField> bind_fields(FieldDescriptor::Location location, const RecordDescriptor& descriptor,
                                    const void* value);
// Runs the validators of the flattened members, then the record's own. Returns the first error.
Result<> run_validators(const RecordDescriptor& descriptor, const void* value);
// Returns the member as JSON, or nullopt if omit_empty() omits it.
std::optional<json::value> encode_field(const BoundField& bound_field);
// Returns the field's schema, without its description.
json::object make_field_schema(const FieldDescriptor& field, json::object& named_schemas);
// Adds `schema` to `named_schemas`, and returns a $ref to it.
json::object add_named_schema(json::object& named_schemas, std::string_view name, json::object schema);
LocalizedMessage describe_kind(Codec::Kind kind);  // "a string"

// These handle only body members, not parameters. decode_record() is decode_members() plus, in strict mode,
// run_validators().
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
