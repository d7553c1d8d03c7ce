// A member of an update that null removes.
#pragma once

#include <optional>
#include <string_view>

#include "contract/codec.h"

namespace cc::contract {

// null in JSON if it is empty. With std::optional, a request can thus distinguish absent, null and a value. The schema
// of T must be inline, not a reference.
template <class T>
struct Nullable {
  std::optional<T> value{};
};

template <class T>
const Codec& get_codec(TypeTag<Nullable<T>>) {
  static constexpr Codec kCodec{
      .kind = Codec::Kind::any,
      .encode = [](const void* value) { return to_json(static_cast<const Nullable<T>*>(value)->value); },
      .decode = [](const json::value& input, void* out, std::string_view name, DecodeMode mode) -> Result<> {
        if (input.is_null()) return {};
        TRY(static_cast<Nullable<T>*>(out)->value, from_json<T>(input, mode, name));
        return {};
      },
      .make_schema =
          [](json::object& named_schemas) {
            json::object schema = get_codec(TypeTag<T>()).make_schema(named_schemas);
            schema["type"] = json::array{schema.at("type"), "null"};
            return schema;
          }};
  return kCodec;
}

}  // namespace cc::contract
