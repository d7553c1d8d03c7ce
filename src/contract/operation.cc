#include "contract/operation.h"

#include <boost/json.hpp>

#include "base/text/text.h"
#include "contract/errors.h"

namespace cc::contract {

RecordDescriptor describe(TypeTag<Empty> tag) {
  return make_descriptor(tag, {});
}

bool has_json_body(const OperationInfo& operation) {
  return !bind_fields(FieldDescriptor::Location::body, operation.request_descriptor(), nullptr).empty();
}

Result<> decode_parameter(const BoundField& bound_field, const std::optional<std::string>& text) {
  const FieldDescriptor& field = bound_field.field;
  if (!text && field.presence == FieldDescriptor::Presence::required)
    return fail(errors::MissingParameter{.name = field.name});
  if (!text) return {};
  if (field.codec == &default_codec<std::string>()) {  // most are texts, and each publish has four
    *static_cast<std::string*>(bound_field.value) = *text;
    return {};
  }
  json::value value(*text);
  if (field.codec->kind == Codec::Kind::unsigned_integer) {
    TRY(value, parse_uint(*text, field.name));
  } else if (field.codec->kind == Codec::Kind::boolean) {
    if (*text != "true" && *text != "false") return fail(errors::ParameterIsNoFlag{.name = field.name, .value = *text});
    value = *text == "true";
  }
  return decode_value(*field.codec, value, bound_field.value, field.name, DecodeMode::strict);
}

std::optional<std::string> encode_parameter(const BoundField& bound_field) {
  const auto value = encode_field(bound_field);
  if (!value) return std::nullopt;
  return value->is_string() ? std::string(value->get_string()) : json::serialize(*value);
}

}  // namespace cc::contract
