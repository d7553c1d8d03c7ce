#include "contract/codec.h"

#include <algorithm>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "contract/errors.h"
#include "contract/record.h"

namespace cc::contract {
namespace {

bool matches_kind(const json::value& value, Codec::Kind kind) {
  boost::system::error_code error;
  switch (kind) {
    case Codec::Kind::string:
      return value.is_string();
    case Codec::Kind::unsigned_integer:
      (void)value.to_number<std::uint64_t>(error);
      return !error;
    case Codec::Kind::number:
      return value.is_number();
    case Codec::Kind::string_or_number:
      return value.is_string() || value.is_number();
    case Codec::Kind::boolean:
      return value.is_bool();
    case Codec::Kind::array:
      return value.is_array();
    case Codec::Kind::string_array:
      return value.is_array() && std::ranges::all_of(value.get_array(), &json::value::is_string);
    case Codec::Kind::object:
      return value.is_object();
    case Codec::Kind::any:
      break;
  }
  return true;
}

template <class T>
json::value encode_primitive(const void* value) {
  return json::value(*static_cast<const T*>(value));
}

template <class Number>
const Codec& number_codec() {
  static const Codec kCodec{
      .kind = std::unsigned_integral<Number> ? Codec::Kind::unsigned_integer : Codec::Kind::number,
      .encode = encode_primitive<Number>,
      .decode = [](const json::value& input, void* out, std::string_view name, DecodeMode) -> Result<> {
        boost::system::error_code error;
        *static_cast<Number*>(out) = input.to_number<Number>(error);
        if (error)
          return fail(errors::MemberOutOfRange{
              .name = name, .max = json::serialize(json::value(std::numeric_limits<Number>::max()))});
        return {};
      },
      .make_schema =
          [](json::object&) {
            json::object schema{{"type", std::integral<Number> ? "integer" : "number"}};
            if (std::unsigned_integral<Number>) schema["minimum"] = 0;
            return schema;
          }};
  return kCodec;
}

template <class T>
Result<> decode_primitive(const json::value& input, void* out, std::string_view, DecodeMode) {
  *static_cast<T*>(out) = json::value_to<T>(input);
  return {};
}

}  // namespace

LocalizedMessage describe_kind(Codec::Kind kind) {
  switch (kind) {
    case Codec::Kind::string:
      return errors::JsonString{};
    case Codec::Kind::unsigned_integer:
      return errors::JsonWholeNumber{};
    case Codec::Kind::number:
      return errors::JsonNumber{};
    case Codec::Kind::string_or_number:
      return errors::JsonStringOrNumber{};
    case Codec::Kind::boolean:
      return errors::JsonBoolean{};
    case Codec::Kind::array:
      return errors::JsonArray{};
    case Codec::Kind::string_array:
      return errors::JsonStrings{};
    case Codec::Kind::object:
      return errors::JsonObject{};
    case Codec::Kind::any:
      break;
  }
  return errors::JsonValue{};
}

Result<> decode_value(const Codec& codec, const json::value& input, void* out, std::string_view field_name,
                      DecodeMode mode) {
  if (!matches_kind(input, codec.kind))
    return fail(errors::MemberOfWrongType{.name = field_name, .type = describe_kind(codec.kind)});
  return codec.decode(input, out, field_name, mode);
}

Result<> decode_array(const Codec& item_codec, const json::value& input, void* out, void* (*append)(void*),
                      std::string_view field_name, DecodeMode mode) {
  for (const json::value& element : input.get_array()) {
    const auto position = [&] { return fmt::format("{}[{}]", field_name, &element - input.get_array().begin()); };
    if (!matches_kind(element, item_codec.kind))
      return fail(errors::ItemOfWrongType{.position = position(), .type = describe_kind(item_codec.kind)});
    auto decoded = item_codec.decode(element, append(out), field_name, mode);
    if (decoded) continue;
    return item_codec.kind == Codec::Kind::object ? fail(std::move(decoded).error().with_context(position())) : decoded;
  }
  return {};
}

Result<> decode_map(const Codec& value_codec, const json::value& input, void* out,
                    void* (*append)(void*, std::string_view), DecodeMode mode) {
  for (const auto& entry : input.get_object())
    TRYV(decode_value(value_codec, entry.value(), append(out, entry.key()), entry.key(), mode));
  return {};
}

json::object make_collection_schema(std::string_view type, std::string_view items_keyword, json::object item_schema) {
  return {{"type", type}, {items_keyword, std::move(item_schema)}};
}

json::object make_enum_schema(json::object& named_schemas, std::string_view name, std::string_view description,
                              const std::vector<std::string_view>& value_names) {
  json::object schema{{"type", "string"}, {"enum", json::array(value_names.begin(), value_names.end())}};
  if (!description.empty()) schema["description"] = description;
  return name.empty() ? schema : add_named_schema(named_schemas, name, std::move(schema));
}

const Codec& get_codec(TypeTag<std::string>) {
  static constexpr Codec kCodec{.kind = Codec::Kind::string,
                                .encode = encode_primitive<std::string>,
                                .decode = decode_primitive<std::string>,
                                .make_schema = [](json::object&) { return json::object{{"type", "string"}}; }};
  return kCodec;
}

const Codec& get_codec(TypeTag<bool>) {
  static constexpr Codec kCodec{.kind = Codec::Kind::boolean,
                                .encode = encode_primitive<bool>,
                                .decode = decode_primitive<bool>,
                                .make_schema = [](json::object&) { return json::object{{"type", "boolean"}}; }};
  return kCodec;
}

const Codec& get_codec(TypeTag<json::value>) {
  static constexpr Codec kCodec{.kind = Codec::Kind::any,
                                .encode = encode_primitive<json::value>,
                                .decode = decode_primitive<json::value>,
                                .make_schema = [](json::object&) { return json::object(); }};
  return kCodec;
}

const Codec& get_codec(TypeTag<json::object>) {
  static constexpr Codec kCodec{.kind = Codec::Kind::object,
                                .encode = encode_primitive<json::object>,
                                .decode = decode_primitive<json::object>,
                                .make_schema = [](json::object&) { return json::object{{"type", "object"}}; }};
  return kCodec;
}

const Codec& get_codec(TypeTag<std::uint64_t>) {
  return number_codec<std::uint64_t>();
}
const Codec& get_codec(TypeTag<std::int64_t>) {
  return number_codec<std::int64_t>();
}
const Codec& get_codec(TypeTag<std::uint32_t>) {
  return number_codec<std::uint32_t>();
}
const Codec& get_codec(TypeTag<double>) {
  return number_codec<double>();
}

const Codec& get_codec(TypeTag<Timestamp>) {
  static constexpr Codec kCodec{
      .kind = Codec::Kind::string,
      .encode = [](const void* value) { return json::value(format_timestamp(*static_cast<const Timestamp*>(value))); },
      .decode = [](const json::value& input, void* out, std::string_view, DecodeMode) -> Result<> {
        TRY(*static_cast<Timestamp*>(out), parse_timestamp(input.get_string()));
        return {};
      },
      .make_schema = [](json::object&) { return json::object{{"type", "string"}, {"format", "date-time"}}; },
      .is_set = [](const void* value) { return *static_cast<const Timestamp*>(value) != Timestamp{}; }};
  return kCodec;
}

}  // namespace cc::contract
