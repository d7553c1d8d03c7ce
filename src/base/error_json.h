// Errors as JSON, as the API sends them and as nodes pass them on.
#pragma once

#include <optional>
#include <string_view>

#include <boost/json/value.hpp>

#include "base/error.h"

namespace cc {

// The members of a JSON object; none if the text is something else.
boost::json::object parse_json_object_or_empty(std::string_view text);
inline boost::json::object parse_error_details(const Error& error) {
  return parse_json_object_or_empty(error.details_json);
}

// {"code","message","reason","values","details"}; the last three only if the error has them.
boost::json::object error_to_json(const Error& error);
// The reverse, for JSON of another process. nullopt without code and message. Of an error whose values are too large
// or too deep for a sentence, only the message is kept.
std::optional<Error> error_from_json(const boost::json::value& json);

// An error as a problem of a file or a draft: {"message","localized_message":{"reason","values"}} and the members of
// its details. These have a "reason" of their own, which is the message without name and position.
boost::json::object error_to_problem_json(const Error& error);
// The reverse, without code and details.
Error error_from_problem_json(const boost::json::value& problem);

}  // namespace cc
