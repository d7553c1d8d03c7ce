// Freeze times of environments as JSON.
#pragma once

#include <string_view>
#include <vector>

#include <boost/json.hpp>

#include "base/result.h"
#include "model/freeze.h"

namespace cc::api::native {

namespace json = boost::json;

// {"from","until","reason"} or {"weekly":"Fri 16:00-Mon 08:00","zone","reason"}
json::array freezes_json(const std::vector<Freeze>& freezes);
// Reads a member with freeze times; empty if it is absent. Returns invalid_argument with its name if it is invalid.
Result<std::vector<Freeze>> freezes_in(const json::object& object, std::string_view member);

}  // namespace cc::api::native
