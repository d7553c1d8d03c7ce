// The table of a struct: one line for each member. From it come JSON in both directions, the parameters of a request,
// and the description in openapi.json. The struct stays a plain struct.
//
//   Record describe(Of<Application> of) {
//     return record(of, {.name = "Application", .example = R"({"name": "shop", "team": "sales"})"},
//                   member<&Application::name>("name"),
//                   member<&Application::readers>("readers", "The parsers that read its configs").if_set(),
//                   hidden<&Application::revision>());
//   }
//
// A table that lacks a member of its struct does not compile.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "contract/type.h"

namespace cc::contract {

struct Record;

struct Field {
  enum class In : unsigned char { body, path, query, header, content, nowhere };
  enum class Presence : unsigned char { required, if_set, defaulted, or_null };

  In in = In::body;
  Presence presence = Presence::required;
  std::string_view name, description;
  std::string_view keywords;  // JSON: further keywords of its schema
  std::string_view example;   // JSON: of a parameter
  const Type* type = nullptr;
  const Record* flattened = nullptr;
  void* (*of)(void* owner) = nullptr;  // the member of this struct
};

struct Record {
  struct About {
    std::string_view name;  // of its schema; empty: it is described in place
    std::string_view description;
    std::string_view example;  // JSON; required for the body of a request or a response
  };
  About about;
  std::vector<Field> fields;
  Result<> (*check)(const void* value) = nullptr;  // see checked_by()
};

// A line of the table of Owner.
template <class Owner>
struct FieldOf {
  Field field;

  // Left out if it is false, 0 or empty; it need not be sent. The default of optionals and of parameters.
  FieldOf if_set() && { return with(Field::Presence::if_set); }
  // Always written, but it need not be sent.
  FieldOf defaulted() && { return with(Field::Presence::defaulted); }
  // Always written, and refused if it is missing.
  FieldOf required() && { return with(Field::Presence::required); }
  // For an optional: always there, and null if it is empty.
  FieldOf or_null() && { return with(Field::Presence::or_null); }
  // Further keywords of its schema, as JSON: {"maximum": 10}. They only describe: the service checks the values.
  FieldOf schema(std::string_view keywords) && {
    field.keywords = keywords;
    return *this;
  }
  // In place of the usual Type. Requires: it is for the C++ type of the member.
  FieldOf as(const Type& type) && {
    field.type = &type;
    return *this;
  }

 private:
  FieldOf with(Field::Presence presence) {
    field.presence = presence;
    return *this;
  }
};

template <class T>
concept Described = requires { describe(Of<T>()); };

template <Described T>
const Record& record_of() {
  static const Record kRecord = describe(Of<T>());
  return kRecord;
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
using OwnerOf = MemberPointer<decltype(member)>::Owner;
template <auto member>
using ValueOf = MemberPointer<decltype(member)>::Value;

template <auto member>
void* member_of(void* owner) {
  return &(static_cast<OwnerOf<member>*>(owner)->*member);
}

template <class T>
constexpr bool kIsOptional = false;
template <class T>
constexpr bool kIsOptional<std::optional<T>> = true;

template <auto member>
FieldOf<OwnerOf<member>> field_in(Field::In in, std::string_view name, std::string_view description,
                                  std::string_view example) {
  const bool required = in == Field::In::path || (in == Field::In::body && !kIsOptional<ValueOf<member>>);
  return {{.in = in,
           .presence = required ? Field::Presence::required : Field::Presence::if_set,
           .name = name,
           .description = description,
           .example = example,
           .type = &type_of(Of<ValueOf<member>>()),
           .of = member_of<member>}};
}

// Initializes any member of an aggregate, so that its members can be counted.
template <class Ignored>
struct AnyMember {
  template <class T>
  operator T() const;
};
template <class T, class... Members>
constexpr bool kHasAtLeast = requires { T{AnyMember<Members>()...}; };

}  // namespace detail

// A member of the JSON body.
template <auto pointer>
auto member(std::string_view name, std::string_view description = {}) {
  return detail::field_in<pointer>(Field::In::body, name, description, {});
}

// Parameters of a request. `example`: JSON.
template <auto pointer>
auto in_path(std::string_view name, std::string_view description, std::string_view example) {
  return detail::field_in<pointer>(Field::In::path, name, description, example);
}
template <auto pointer>
auto in_query(std::string_view name, std::string_view description, std::string_view example = {}) {
  return detail::field_in<pointer>(Field::In::query, name, description, example);
}
template <auto pointer>
auto in_header(std::string_view name, std::string_view description, std::string_view example = {}) {
  return detail::field_in<pointer>(Field::In::header, name, description, example);
}

// The body of a request as raw bytes, a std::string that a client sends. The server's handler takes the bytes from the
// HTTP request, so that they are not copied. Operation::body describes them.
template <auto pointer>
  requires std::same_as<detail::ValueOf<pointer>, std::string>
auto content() {
  return detail::field_in<pointer>(Field::In::content, {}, {}, {});
}

// A member that the API does not have.
template <auto pointer>
FieldOf<detail::OwnerOf<pointer>> hidden() {
  return {{.in = Field::In::nowhere}};
}

// The fields of a member, as if they were fields of its owner. `table`: another one than that of its type.
template <auto pointer>
FieldOf<detail::OwnerOf<pointer>> flat(const Record& table) {
  return {{.flattened = &table, .of = detail::member_of<pointer>}};
}
template <auto pointer>
auto flat() {
  return flat<pointer>(record_of<detail::ValueOf<pointer>>());
}

// The same for a base.
template <class Base, class Owner>
FieldOf<Owner> base(Of<Owner>) {
  return {{.flattened = &record_of<Base>(),
           .of = [](void* owner) -> void* { return static_cast<Base*>(static_cast<Owner*>(owner)); }}};
}

// The order of the fields is that of the JSON.
template <class T, std::same_as<FieldOf<T>>... Fields>
Record record(Of<T>, Record::About about, const Fields&... fields) {
  static_assert(detail::kHasAtLeast<T, Fields...> && !detail::kHasAtLeast<T, Fields..., void>,
                "the table needs one line for each member and each base of the struct");
  return {.about = about, .fields = {fields.field...}};
}

// Adds a check of the whole value, which the server makes after it has read one.
template <class T, Result<> (*check)(const T&)>
Record checked_by(Record table) {
  table.check = [](const void* value) { return check(*static_cast<const T*>(value)); };
  return table;
}

// A field, and its member in a struct. The member is null if there is no struct.
struct BoundField {
  const Field& field;
  void* value;
};
// The fields in one part of a request, with those of flattened members.
std::vector<BoundField> fields_in(Field::In in, const Record& table, const void* value);
// Runs the checks of the table and of its flattened members.
Result<> run_checks(const Record& table, const void* value);
// The JSON of the member; nullopt if its presence leaves it out.
std::optional<json::value> write_field(const BoundField& bound);
// The field's schema, without its description.
json::object field_schema(const Field& field, json::object& named);
// Returns the reference to it.
json::object add_named_schema(json::object& named, std::string_view name, json::object schema);
Phrase phrase_of(Type::Kind kind);  // "a string"

// These handle the members of the body, and no parameters. Only the first runs no checks.
Result<> read_members(const Record& table, const json::object& from, void* into, Reading reading);
Result<> read_record(const Record& table, const json::value& from, void* into, Reading reading);
json::value write_record(const Record& table, const void* value);
json::object record_schema(const Record& table, json::object& named);
json::value record_example(const Record& table);  // null if it has none

template <Described T>
const Type& type_of(Of<T>) {
  static constexpr Type kType{.kind = Type::Kind::object,
                              .write = [](const void* value) { return write_record(record_of<T>(), value); },
                              .read = [](const json::value& from, void* into, std::string_view,
                                         Reading reading) { return read_record(record_of<T>(), from, into, reading); },
                              .schema = [](json::object& named) { return record_schema(record_of<T>(), named); },
                              .example = [] { return record_example(record_of<T>()); }};
  return kType;
}

}  // namespace cc::contract
