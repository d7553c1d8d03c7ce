// How the values of a C++ type are written as JSON, read from it, and described by a schema.
//
// type_of(Of<T>) exists for texts, numbers, times, JSON, and for optionals, lists and maps of these. A struct gets one
// from its table (record.h); another type from converted(). All of it is immutable, and thread-safe.
#pragma once

#include <concepts>
#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/json/value.hpp>

#include "base/clock.h"
#include "base/result.h"

namespace cc::contract {

namespace json = boost::json;

// Selects the overload for a type.
template <class T>
struct Of {};

// The server reads strictly: it refuses unknown members. A client ignores them, since the server may be newer. Both
// refuse a missing member and a value of the wrong type, which would otherwise pass as empty or 0. So a member that is
// added to a response after a release must be optional.
enum class Reading : unsigned char { strict, lenient };

// Without templates, so that all loops over values are compiled once. The pointers are to values of the one C++ type.
struct Type {
  enum class Kind : unsigned char { text, whole_number, number, text_or_number, flag, list, texts, object, any };
  Kind kind;
  json::value (*write)(const void* value);
  // `name`: of the member or parameter, for errors. Requires: `from` is of this kind; read_value() checks that.
  Result<> (*read)(const json::value& from, void* into, std::string_view name, Reading reading);
  // Adds the named schemas that it refers to.
  json::object (*schema)(json::object& named);
  bool (*is_set)(const void* value) = nullptr;  // null: it is not false, 0 or empty
  json::value (*example)() = nullptr;           // for the description; may be null
};

// Errors: invalid_argument, with the name.
Result<> read_value(const Type& type, const json::value& from, void* into, std::string_view name, Reading reading);

const Type& type_of(Of<std::string>);
const Type& type_of(Of<bool>);
const Type& type_of(Of<std::uint64_t>);
const Type& type_of(Of<std::int64_t>);
const Type& type_of(Of<std::uint32_t>);
const Type& type_of(Of<int>);
const Type& type_of(Of<double>);
const Type& type_of(Of<Wall>);  // RFC 3339. The beginning of 1970 is not set
const Type& type_of(Of<json::value>);
const Type& type_of(Of<json::object>);

template <class T>
const Type& type_of(Of<std::optional<T>>) {
  static const Type kType{
      .kind = type_of(Of<T>()).kind,
      .write =
          [](const void* value) {
            const auto& optional = *static_cast<const std::optional<T>*>(value);
            return optional ? type_of(Of<T>()).write(&*optional) : json::value();
          },
      .read =
          [](const json::value& from, void* into, std::string_view name, Reading reading) {
            return type_of(Of<T>()).read(from, &static_cast<std::optional<T>*>(into)->emplace(), name, reading);
          },
      .schema = type_of(Of<T>()).schema,
      .is_set = [](const void* value) { return static_cast<const std::optional<T>*>(value)->has_value(); },
      .example = type_of(Of<T>()).example};
  return kType;
}

// `add` appends an item to `into`, and returns it.
Result<> read_items(const Type& item, const json::value& from, void* into, void* (*add)(void* into),
                    std::string_view name, Reading reading);
Result<> read_entries(const Type& item, const json::value& from, void* into,
                      void* (*add)(void* into, std::string_view key), Reading reading);
json::object collection_schema(std::string_view type, std::string_view keyword, json::object of_item);

template <class T>
const Type& type_of(Of<std::vector<T>>) {
  static const Type kType{
      .kind = type_of(Of<T>()).kind == Type::Kind::text ? Type::Kind::texts : Type::Kind::list,
      .write =
          [](const void* value) {
            json::array out;
            for (const T& item : *static_cast<const std::vector<T>*>(value))
              out.push_back(type_of(Of<T>()).write(&item));
            return json::value(std::move(out));
          },
      .read =
          [](const json::value& from, void* into, std::string_view name, Reading reading) {
            const auto add = [](void* list) -> void* { return &static_cast<std::vector<T>*>(list)->emplace_back(); };
            return read_items(type_of(Of<T>()), from, into, add, name, reading);
          },
      .schema =
          [](json::object& named) { return collection_schema("array", "items", type_of(Of<T>()).schema(named)); }};
  return kType;
}

// An object with any names, in the order of the JSON.
template <class T>
using Entries = std::vector<std::pair<std::string, T>>;

template <class Map, class T>
const Type& map_type() {
  static const Type kType{.kind = Type::Kind::object,
                          .write =
                              [](const void* value) {
                                json::object out;
                                for (const auto& [key, item] : *static_cast<const Map*>(value))
                                  out[key] = type_of(Of<T>()).write(&item);
                                return json::value(std::move(out));
                              },
                          .read =
                              [](const json::value& from, void* into, std::string_view, Reading reading) {
                                const auto add = [](void* map, std::string_view key) -> void* {
                                  Map& entries = *static_cast<Map*>(map);
                                  return &entries.insert(entries.end(), {std::string(key), T{}})->second;
                                };
                                return read_entries(type_of(Of<T>()), from, into, add, reading);
                              },
                          .schema =
                              [](json::object& named) {
                                return collection_schema("object", "additionalProperties",
                                                         type_of(Of<T>()).schema(named));
                              }};
  return kType;
}
template <class T>
const Type& type_of(Of<Entries<T>>) {
  return map_type<Entries<T>, T>();
}
template <class T, class Order>
const Type& type_of(Of<std::map<std::string, T, Order>>) {
  return map_type<std::map<std::string, T, Order>, T>();
}

// The type of a T that travels as another type: `to_wire(const T&)` returns that, and `from_wire` takes it and returns
// a Result<T>. `schema`: in place of that of the other type.
template <class T, class Wire, auto to_wire, auto from_wire>
const Type& converted(json::object (*schema)(json::object& named) = nullptr) {
  static const Type kType{
      .kind = type_of(Of<Wire>()).kind,
      .write =
          [](const void* value) {
            const Wire wire(to_wire(*static_cast<const T*>(value)));
            return type_of(Of<Wire>()).write(&wire);
          },
      .read = [](const json::value& from, void* into, std::string_view name, Reading reading) -> Result<> {
        Wire wire{};
        TRYV(type_of(Of<Wire>()).read(from, &wire, name, reading));
        TRY(*static_cast<T*>(into), from_wire(std::move(wire)));
        return {};
      },
      .schema = schema != nullptr ? schema : type_of(Of<Wire>()).schema,
      .example = type_of(Of<Wire>()).example};
  return kType;
}

// The type of a T with another schema.
template <class T, json::object (*schema)(json::object& named)>
const Type& with_schema() {
  static const Type kType = [] {
    Type type = type_of(Of<T>());
    type.schema = schema;
    return type;
  }();
  return kType;
}

// The schema of a text that is one of these words. With a `name`, it is added to `named`, and referred to.
json::object words_schema(json::object& named, std::string_view name, std::string_view description,
                          const std::vector<std::string_view>& words);

// The words of an enum that begins at 0, by its to_string().
template <class Enum>
std::vector<std::string_view> words_until(Enum last) {
  std::vector<std::string_view> words;
  for (int number = 0; number <= static_cast<int>(last); ++number)
    words.push_back(to_string(static_cast<Enum>(number)));
  return words;
}

// The type of such an enum in responses. A word that only a newer server knows is read as `otherwise`.
template <auto last, decltype(last) otherwise>
const Type& response_word() {
  using Enum = decltype(last);
  constexpr auto from_word = [](const std::string& word) -> Result<Enum> {
    for (int number = 0; number <= static_cast<int>(last); ++number)
      if (to_string(static_cast<Enum>(number)) == word) return static_cast<Enum>(number);
    return otherwise;
  };
  return converted<Enum, std::string, [](Enum value) { return to_string(value); }, from_word>(
      [](json::object& named) { return words_schema(named, {}, {}, words_until(last)); });
}

// The type of an enum that is also in requests, where `parse` refuses other words. A client reads them as `otherwise`.
template <auto parse, auto otherwise>
const Type& extensible_word(json::object (*schema)(json::object& named)) {
  using Enum = decltype(otherwise);
  static const Type kType{
      .kind = Type::Kind::text,
      .write = [](const void* value) { return json::value(to_string(*static_cast<const Enum*>(value))); },
      .read = [](const json::value& from, void* into, std::string_view, Reading reading) -> Result<> {
        auto word = parse(from.get_string());
        if (!word && reading == Reading::strict) return fail(std::move(word).error());
        *static_cast<Enum*>(into) = word.value_or(otherwise);
        return {};
      },
      .schema = schema};
  return kType;
}

template <class T>
json::value to_json(const T& value) {
  return type_of(Of<T>()).write(&value);
}

// `name`: what `from` is, for errors.
template <class T>
Result<T> from_json(const json::value& from, Reading reading, std::string_view name = "body") {
  T value{};
  TRYV(read_value(type_of(Of<T>()), from, &value, name, reading));
  return value;
}

// The type of a T whose only member is an optional object. It travels as that object, or as null. In a request, an
// optional T can therefore be absent, null or an object.
template <class T, class Object, std::optional<Object> T::* held>
const Type& object_or_null() {
  static constexpr Type kType{
      .kind = Type::Kind::any,
      .write = [](const void* value) { return to_json(static_cast<const T*>(value)->*held); },
      .read = [](const json::value& from, void* into, std::string_view name, Reading reading) -> Result<> {
        if (from.is_null()) return {};
        TRY(static_cast<T*>(into)->*held, from_json<Object>(from, reading, name));
        return {};
      },
      .schema =
          [](json::object& named) {
            json::object schema = type_of(Of<Object>()).schema(named);
            schema["type"] = json::array{"object", "null"};
            return schema;
          }};
  return kType;
}

}  // namespace cc::contract
