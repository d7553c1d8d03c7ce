#pragma once

#include <string>

#include "config_center/options.h"

// All functions throw Error of the kind bad_settings.
namespace config_center::detail {

// Adds variables and defaults, and validates the result. In it, the servers are sorted URLs without a final slash,
// and `copies` is empty if they are turned off.
Settings resolve_settings(Settings settings);

// Returns the URL path for an application such as "prod/shop".
std::string request_path(const std::string& application);

// Returns the token for the next request, or "" if there is none. It rereads the token file on every call.
std::string read_token(const Settings& settings);

}  // namespace config_center::detail
