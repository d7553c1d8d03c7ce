#include "contract/operation.h"

#include <boost/json.hpp>

#include "base/text/text.h"
#include "contract/errors.h"

namespace cc::contract {

Record describe(Of<Nothing> of) {
  return record(of, {});
}

bool has_json_body(const OperationInfo& operation) {
  return !fields_in(Field::In::body, operation.request(), nullptr).empty();
}

Result<> read_parameter(const BoundField& bound, const std::optional<std::string>& text) {
  const Field& field = bound.field;
  if (!text && field.presence == Field::Presence::required) return fail(errors::MissingParameter{.name = field.name});
  if (!text) return {};
  if (field.type == &type_for<std::string>()) {  // most are texts, and each publish has four
    *static_cast<std::string*>(bound.value) = *text;
    return {};
  }
  json::value value(*text);
  if (field.type->kind == Type::Kind::whole_number) {
    TRY(value, parse_uint(*text, field.name));
  } else if (field.type->kind == Type::Kind::flag) {
    if (*text != "true" && *text != "false") return fail(errors::ParameterIsNoFlag{.name = field.name, .value = *text});
    value = *text == "true";
  }
  return read_value(*field.type, value, bound.value, field.name, Reading::strict);
}

std::optional<std::string> write_parameter(const BoundField& bound) {
  const auto value = write_field(bound);
  if (!value) return std::nullopt;
  return value->is_string() ? std::string(value->get_string()) : json::serialize(*value);
}

}  // namespace cc::contract
