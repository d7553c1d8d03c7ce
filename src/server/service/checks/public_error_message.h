// Explains a rejected change to people who may not read the configs.
#pragma once

#include <string>

#include "base/error.h"

namespace cc::service {

// Returns the error's message if it is about rules. Content checks can quote values, so only their reason is returned.
inline std::string public_error_message(const Error& error) {
  const bool is_about_rules = error.code == Code::conflict || error.code == Code::permission_denied ||
                              error.code == Code::unauthenticated || error.code == Code::not_found;
  if (is_about_rules) return error.message;
  return "a content has not passed its checks (" +
         std::string(error.reason.empty() ? to_string(error.code) : error.reason) + "); the console has the details";
}

}  // namespace cc::service
