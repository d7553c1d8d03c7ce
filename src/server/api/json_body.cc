#include "server/api/json_body.h"

#include <boost/json.hpp>

#include "server/api/errors.h"

namespace cc::api {
namespace {

// An upper limit for the number of values in a JSON text, without parsing it: one, plus the number of opening brackets
// and commas.
std::size_t estimate_value_count(std::string_view json) {
  std::size_t values = 1;
  bool in_string = false;
  for (std::size_t i = 0; i < json.size(); ++i) {
    const char c = json[i];
    if (in_string) {
      if (c == '\\') ++i;
      if (c == '"') in_string = false;
    } else if (c == '"') {
      in_string = true;
    } else if (c == ',' || c == '[' || c == '{') {
      ++values;
    }
  }
  return values;
}

Result<> check_json_limits(std::string_view json, JsonLimits limits) {
  if (json.size() > limits.max_bytes) {
    return fail(errors::JsonBodyTooLarge{.bytes = json.size(), .limit = limits.max_bytes},
                boost::json::serialize(boost::json::object{{"limit_bytes", limits.max_bytes}}));
  }
  if (estimate_value_count(json) > limits.max_values) {
    return fail(errors::JsonBodyTooManyValues{.limit = limits.max_values});
  }
  return {};
}

}  // namespace

Result<boost::json::value> parse_json(std::string_view body, JsonLimits limits) {
  TRYV(check_json_limits(body, limits));
  boost::system::error_code parse_error;
  boost::json::value value = boost::json::parse(body, parse_error);
  if (parse_error) return fail(errors::BodyNotJson{.cause = parse_error.message()});
  return value;
}

}  // namespace cc::api
