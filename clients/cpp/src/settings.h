#pragma once

#include <string>

#include "config_center/options.h"

// All functions throw Error of the kind bad_settings.
namespace config_center::detail {

// Adds variables and defaults, and validates the result. In it, the servers are sorted URLs without a final slash,
// and `copies` is empty if they are turned off.
Settings resolve_settings(Settings settings);

// The path of the request for an application.
std::string request_path(const std::string& application);

// The token for the next request, or "" if there is none.
std::string read_token(const Settings& settings);

}  // namespace config_center::detail
