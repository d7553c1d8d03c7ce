// A codec encodes a C++ type as JSON, decodes it, and describes it with a JSON Schema.
//
// get_codec(TypeTag<T>) is defined for strings, numbers, timestamps and JSON values, and for optionals, vectors and
// maps of these. Structs get a codec from their descriptor (record.h), and other types from converting_codec(). Codecs
// are static, immutable and thread-safe.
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
struct TypeTag {};

// The server reads strictly: it rejects unknown members. A client ignores them, since the server may be newer. Both
// reject a missing member and a value of the wrong type, which would otherwise pass as empty or 0. So a member that is
// added to a response after a release must be optional.
enum class DecodeMode : unsigned char { strict, lenient };

// Type-erased, so that the loops over values are compiled only once. Each void pointer points to the codec's C++ type.
struct Codec {
  enum class Kind : unsigned char {
    string,
    unsigned_integer,
    number,
    string_or_number,
    boolean,
    array,
    string_array,
    object,
    any
  };
  Kind kind;
  json::value (*encode)(const void* value);
  // `name` identifies the member or parameter in errors. `input` must match `kind`, which decode_value() checks.
  Result<> (*decode)(const json::value& input, void* out, std::string_view name, DecodeMode mode);
  // Returns the schema, and adds the schemas that it refers to to `named_schemas`.
  json::object (*make_schema)(json::object& named_schemas);
  bool (*is_set)(const void* value) = nullptr;  // if null, false, 0 and empty values count as unset
  json::value (*make_example)() = nullptr;      // for the OpenAPI document; may be null
};

// Decodes `input` into `*out`. Fails with invalid_argument, mentioning `field_name`, if it has the wrong type or is
// invalid.
Result<> decode_value(const Codec& codec, const json::value& input, void* out, std::string_view field_name,
                      DecodeMode mode);

const Codec& get_codec(TypeTag<std::string>);
const Codec& get_codec(TypeTag<bool>);
const Codec& get_codec(TypeTag<std::uint64_t>);
const Codec& get_codec(TypeTag<std::int64_t>);
const Codec& get_codec(TypeTag<std::uint32_t>);
const Codec& get_codec(TypeTag<double>);
const Codec& get_codec(TypeTag<Timestamp>);  // RFC 3339; the epoch counts as unset
const Codec& get_codec(TypeTag<json::value>);
const Codec& get_codec(TypeTag<json::object>);

template <class T>
const Codec& get_codec(TypeTag<std::optional<T>>) {
  static const Codec kCodec{
      .kind = get_codec(TypeTag<T>()).kind,
      .encode =
          [](const void* value) {
            const auto& optional = *static_cast<const std::optional<T>*>(value);
            return optional ? get_codec(TypeTag<T>()).encode(&*optional) : json::value();
          },
      .decode =
          [](const json::value& input, void* out, std::string_view name, DecodeMode mode) {
            return get_codec(TypeTag<T>()).decode(input, &static_cast<std::optional<T>*>(out)->emplace(), name, mode);
          },
      .make_schema = get_codec(TypeTag<T>()).make_schema,
      .is_set = [](const void* value) { return static_cast<const std::optional<T>*>(value)->has_value(); },
      .make_example = get_codec(TypeTag<T>()).make_example};
  return kCodec;
}

// `append` appends an item to `out`, and returns it.
Result<> decode_array(const Codec& item_codec, const json::value& input, void* out, void* (*append)(void* out),
                      std::string_view field_name, DecodeMode mode);
Result<> decode_map(const Codec& value_codec, const json::value& input, void* out,
                    void* (*append)(void* out, std::string_view key), DecodeMode mode);
json::object make_collection_schema(std::string_view type, std::string_view items_keyword, json::object item_schema);

template <class T>
const Codec& get_codec(TypeTag<std::vector<T>>) {
  static const Codec kCodec{
      .kind = get_codec(TypeTag<T>()).kind == Codec::Kind::string ? Codec::Kind::string_array : Codec::Kind::array,
      .encode =
          [](const void* value) {
            json::array out;
            for (const T& item : *static_cast<const std::vector<T>*>(value))
              out.push_back(get_codec(TypeTag<T>()).encode(&item));
            return json::value(std::move(out));
          },
      .decode =
          [](const json::value& input, void* out, std::string_view name, DecodeMode mode) {
            const auto append = [](void* list) -> void* { return &static_cast<std::vector<T>*>(list)->emplace_back(); };
            return decode_array(get_codec(TypeTag<T>()), input, out, append, name, mode);
          },
      .make_schema =
          [](json::object& named_schemas) {
            return make_collection_schema("array", "items", get_codec(TypeTag<T>()).make_schema(named_schemas));
          }};
  return kCodec;
}

// A JSON object with arbitrary member names, in their original order.
template <class T>
using OrderedEntries = std::vector<std::pair<std::string, T>>;

template <class Map, class T>
const Codec& map_codec() {
  static const Codec kCodec{.kind = Codec::Kind::object,
                            .encode =
                                [](const void* value) {
                                  json::object out;
                                  for (const auto& [key, item] : *static_cast<const Map*>(value))
                                    out[key] = get_codec(TypeTag<T>()).encode(&item);
                                  return json::value(std::move(out));
                                },
                            .decode =
                                [](const json::value& input, void* out, std::string_view, DecodeMode mode) {
                                  const auto append = [](void* map, std::string_view key) -> void* {
                                    Map& entries = *static_cast<Map*>(map);
                                    return &entries.insert(entries.end(), {std::string(key), T{}})->second;
                                  };
                                  return decode_map(get_codec(TypeTag<T>()), input, out, append, mode);
                                },
                            .make_schema =
                                [](json::object& named_schemas) {
                                  return make_collection_schema("object", "additionalProperties",
                                                                get_codec(TypeTag<T>()).make_schema(named_schemas));
                                }};
  return kCodec;
}
template <class T>
const Codec& get_codec(TypeTag<OrderedEntries<T>>) {
  return map_codec<OrderedEntries<T>, T>();
}
template <class T, class Order>
const Codec& get_codec(TypeTag<std::map<std::string, T, Order>>) {
  return map_codec<std::map<std::string, T, Order>, T>();
}

// Returns a codec that transmits T as Wire. `to_wire` converts a T to Wire, and `from_wire` converts back to a T
// or a Result<T>. If set, `schema` replaces the schema of Wire.
template <class T, class Wire, auto to_wire, auto from_wire>
const Codec& converting_codec(json::object (*schema)(json::object& named_schemas) = nullptr) {
  static const Codec kCodec{
      .kind = get_codec(TypeTag<Wire>()).kind,
      .encode =
          [](const void* value) {
            const Wire wire(to_wire(*static_cast<const T*>(value)));
            return get_codec(TypeTag<Wire>()).encode(&wire);
          },
      .decode = [](const json::value& input, void* out, std::string_view name, DecodeMode mode) -> Result<> {
        Wire wire{};
        TRYV(get_codec(TypeTag<Wire>()).decode(input, &wire, name, mode));
        TRY(*static_cast<T*>(out), Result<T>(from_wire(std::move(wire))));
        return {};
      },
      .make_schema = schema != nullptr ? schema : get_codec(TypeTag<Wire>()).make_schema,
      .make_example = get_codec(TypeTag<Wire>()).make_example};
  return kCodec;
}

// Returns T's codec with a different schema.
template <class T, json::object (*schema)(json::object& named_schemas)>
const Codec& codec_with_schema() {
  static const Codec kCodec = [] {
    Codec codec = get_codec(TypeTag<T>());
    codec.make_schema = schema;
    return codec;
  }();
  return kCodec;
}

// Returns the schema of a string enum. If `name` is not empty, adds it to `named_schemas` and returns a reference.
json::object make_enum_schema(json::object& named_schemas, std::string_view name, std::string_view description,
                              const std::vector<std::string_view>& value_names);

// Returns to_string() of each enumerator. The enumerators must be consecutive from 0.
template <class Enum>
std::vector<std::string_view> enum_names(Enum last_enumerator) {
  std::vector<std::string_view> names;
  for (int number = 0; number <= static_cast<int>(last_enumerator); ++number)
    names.push_back(to_string(static_cast<Enum>(number)));
  return names;
}

// Returns the codec for such an enum if only responses use it. Unknown names, from a newer server, become `fallback`.
template <auto last, decltype(last) fallback>
const Codec& lenient_enum_codec() {
  using Enum = decltype(last);
  constexpr auto from_name = [](const std::string& name) -> Result<Enum> {
    for (int number = 0; number <= static_cast<int>(last); ++number)
      if (to_string(static_cast<Enum>(number)) == name) return static_cast<Enum>(number);
    return fallback;
  };
  return converting_codec<Enum, std::string, [](Enum value) { return to_string(value); }, from_name>(
      [](json::object& named_schemas) { return make_enum_schema(named_schemas, {}, {}, enum_names(last)); });
}

// Returns the codec for an enum that requests use too. The server rejects unknown names; clients use `fallback`.
template <auto parse, auto fallback>
const Codec& enum_codec_with_fallback(json::object (*schema)(json::object& named_schemas)) {
  using Enum = decltype(fallback);
  static const Codec kCodec{
      .kind = Codec::Kind::string,
      .encode = [](const void* value) { return json::value(to_string(*static_cast<const Enum*>(value))); },
      .decode = [](const json::value& input, void* out, std::string_view, DecodeMode mode) -> Result<> {
        auto parsed = parse(input.get_string());
        if (!parsed && mode == DecodeMode::strict) return fail(std::move(parsed).error());
        *static_cast<Enum*>(out) = parsed.value_or(fallback);
        return {};
      },
      .make_schema = schema};
  return kCodec;
}

template <class T>
json::value to_json(const T& value) {
  return get_codec(TypeTag<T>()).encode(&value);
}

// `field_name` identifies `input` in error messages.
template <class T>
Result<T> from_json(const json::value& input, DecodeMode mode, std::string_view field_name = "body") {
  T value{};
  TRYV(decode_value(get_codec(TypeTag<T>()), input, &value, field_name, mode));
  return value;
}

}  // namespace cc::contract
