#include "contract/type.h"

#include <algorithm>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "contract/errors.h"
#include "contract/record.h"

namespace cc::contract {
namespace {

bool is_of_kind(const json::value& value, Type::Kind kind) {
  boost::system::error_code wrong;
  switch (kind) {
    case Type::Kind::text:
      return value.is_string();
    case Type::Kind::whole_number:
      (void)value.to_number<std::uint64_t>(wrong);
      return !wrong;
    case Type::Kind::number:
      return value.is_number();
    case Type::Kind::text_or_number:
      return value.is_string() || value.is_number();
    case Type::Kind::flag:
      return value.is_bool();
    case Type::Kind::list:
      return value.is_array();
    case Type::Kind::texts:
      return value.is_array() && std::ranges::all_of(value.get_array(), &json::value::is_string);
    case Type::Kind::object:
      return value.is_object();
    case Type::Kind::any:
      break;
  }
  return true;
}

template <class T>
json::value write_plain(const void* value) {
  return json::value(*static_cast<const T*>(value));
}

template <class Number>
const Type& number_type() {
  static const Type kType{
      .kind = std::unsigned_integral<Number> ? Type::Kind::whole_number : Type::Kind::number,
      .write = write_plain<Number>,
      .read = [](const json::value& from, void* into, std::string_view name, Reading) -> Result<> {
        boost::system::error_code wrong;
        *static_cast<Number*>(into) = from.to_number<Number>(wrong);
        if (wrong)
          return fail(errors::MemberOutOfRange{
              .name = name, .max = json::serialize(json::value(std::numeric_limits<Number>::max()))});
        return {};
      },
      .schema =
          [](json::object&) {
            json::object schema{{"type", std::integral<Number> ? "integer" : "number"}};
            if (std::unsigned_integral<Number>) schema["minimum"] = 0;
            return schema;
          }};
  return kType;
}

template <class T>
Result<> read_plain(const json::value& from, void* into, std::string_view, Reading) {
  *static_cast<T*>(into) = json::value_to<T>(from);
  return {};
}

}  // namespace

Phrase phrase_of(Type::Kind kind) {
  switch (kind) {
    case Type::Kind::text:
      return errors::JsonString{};
    case Type::Kind::whole_number:
      return errors::JsonWholeNumber{};
    case Type::Kind::number:
      return errors::JsonNumber{};
    case Type::Kind::text_or_number:
      return errors::JsonStringOrNumber{};
    case Type::Kind::flag:
      return errors::JsonBoolean{};
    case Type::Kind::list:
      return errors::JsonArray{};
    case Type::Kind::texts:
      return errors::JsonStrings{};
    case Type::Kind::object:
      return errors::JsonObject{};
    case Type::Kind::any:
      break;
  }
  return errors::JsonValue{};
}

Result<> read_value(const Type& type, const json::value& from, void* into, std::string_view name, Reading reading) {
  if (!is_of_kind(from, type.kind)) return fail(errors::MemberOfWrongType{.name = name, .type = phrase_of(type.kind)});
  return type.read(from, into, name, reading);
}

Result<> read_items(const Type& item, const json::value& from, void* into, void* (*add)(void*), std::string_view name,
                    Reading reading) {
  for (const json::value& each : from.get_array()) {
    const auto position = [&] { return fmt::format("{}[{}]", name, &each - from.get_array().begin()); };
    if (!is_of_kind(each, item.kind))
      return fail(errors::ItemOfWrongType{.position = position(), .type = phrase_of(item.kind)});
    auto read = item.read(each, add(into), name, reading);
    if (read) continue;
    return item.kind == Type::Kind::object ? fail(std::move(read).error().with_context(position())) : read;
  }
  return {};
}

Result<> read_entries(const Type& item, const json::value& from, void* into, void* (*add)(void*, std::string_view),
                      Reading reading) {
  for (const auto& entry : from.get_object())
    TRYV(read_value(item, entry.value(), add(into, entry.key()), entry.key(), reading));
  return {};
}

json::object collection_schema(std::string_view type, std::string_view keyword, json::object of_item) {
  return {{"type", type}, {keyword, std::move(of_item)}};
}

json::object words_schema(json::object& named, std::string_view name, std::string_view description,
                          const std::vector<std::string_view>& words) {
  json::object schema{{"type", "string"}, {"enum", json::array(words.begin(), words.end())}};
  if (!description.empty()) schema["description"] = description;
  return name.empty() ? schema : add_named_schema(named, name, std::move(schema));
}

const Type& type_of(Of<std::string>) {
  static constexpr Type kType{.kind = Type::Kind::text,
                              .write = write_plain<std::string>,
                              .read = read_plain<std::string>,
                              .schema = [](json::object&) { return json::object{{"type", "string"}}; }};
  return kType;
}

const Type& type_of(Of<bool>) {
  static constexpr Type kType{
      .kind = Type::Kind::flag, .write = write_plain<bool>, .read = read_plain<bool>, .schema = [](json::object&) {
        return json::object{{"type", "boolean"}};
      }};
  return kType;
}

const Type& type_of(Of<json::value>) {
  static constexpr Type kType{.kind = Type::Kind::any,
                              .write = write_plain<json::value>,
                              .read = read_plain<json::value>,
                              .schema = [](json::object&) { return json::object(); }};
  return kType;
}

const Type& type_of(Of<json::object>) {
  static constexpr Type kType{.kind = Type::Kind::object,
                              .write = write_plain<json::object>,
                              .read = read_plain<json::object>,
                              .schema = [](json::object&) { return json::object{{"type", "object"}}; }};
  return kType;
}

const Type& type_of(Of<std::uint64_t>) {
  return number_type<std::uint64_t>();
}
const Type& type_of(Of<std::int64_t>) {
  return number_type<std::int64_t>();
}
const Type& type_of(Of<std::uint32_t>) {
  return number_type<std::uint32_t>();
}
const Type& type_of(Of<int>) {
  return number_type<int>();
}
const Type& type_of(Of<double>) {
  return number_type<double>();
}

const Type& type_of(Of<Wall>) {
  static constexpr Type kType{
      .kind = Type::Kind::text,
      .write = [](const void* value) { return json::value(format_time(*static_cast<const Wall*>(value))); },
      .read = [](const json::value& from, void* into, std::string_view, Reading) -> Result<> {
        TRY(*static_cast<Wall*>(into), parse_time(from.get_string()));
        return {};
      },
      .schema = [](json::object&) { return json::object{{"type", "string"}, {"format", "date-time"}}; },
      .is_set = [](const void* value) { return *static_cast<const Wall*>(value) != Wall{}; }};
  return kType;
}

}  // namespace cc::contract
