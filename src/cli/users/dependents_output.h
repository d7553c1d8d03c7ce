// Formats what has ended with a user or an access key.
#pragma once

#include <string>

#include <boost/json/value.hpp>

namespace cc::cli {

// A table of the member `dependents`, and what to do about them. Empty if there is no such member.
std::string dependents_text(const boost::json::value& answer);

}  // namespace cc::cli
