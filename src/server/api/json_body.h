// Parses JSON from clients with limits on its cost.
#pragma once

#include <cstddef>
#include <string_view>

#include <boost/json.hpp>

#include "base/result.h"

namespace cc::api {

struct JsonLimits {
  std::size_t max_bytes = 64u << 10, max_values = 1000;
};
// Returns invalid_argument for invalid JSON or too many values; exhausted when the text is too large.
Result<boost::json::value> parse_json(std::string_view body, JsonLimits limits);

}  // namespace cc::api
