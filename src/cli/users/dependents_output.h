// Formats what has ended with a user or an access key.
#pragma once

#include <string>
#include <string_view>

#include <boost/json/value.hpp>

#include "cli/session.h"

namespace cc::cli {

// A table of the member `dependents`, and what to do about them. Empty if there is no such member.
std::string dependents_text(const boost::json::value& answer);

// As Session::print_checked(), with the dependents that the change would have.
Result<> print_checked_with_dependents(Session& session, http::ClientRequest request, std::string_view what);

}  // namespace cc::cli
