// The JSON encoding of errors, used in API responses and between nodes.
#pragma once

#include <optional>
#include <string_view>

#include <boost/json/value.hpp>

#include "base/error.h"

namespace cc {

boost::json::object parse_json_object_or_empty(std::string_view text);
inline boost::json::object parse_error_details(const Error& error) {
  return parse_json_object_or_empty(error.details_json);
}

// Returns {"code","message","reason","values","details"}. The last three are omitted if the error has none.
boost::json::object error_to_json(const Error& error);
// Inverts error_to_json(), and is safe for untrusted input. Returns nullopt if "code" or "message" is missing. Drops
// the reason and values if they are too large or too deeply nested to render.
std::optional<Error> error_from_json(const boost::json::value& json);

// Encodes an error as a problem found in a file or draft: {"message","localized_message":{"reason","values"}} plus the
// members of its details. The details have an unrelated "reason": the message without file name and position.
boost::json::object error_to_problem_json(const Error& error);
// Inverts error_to_problem_json(), except that the code is always invalid_argument and the details are lost.
Error error_from_problem_json(const boost::json::value& problem);

}  // namespace cc
