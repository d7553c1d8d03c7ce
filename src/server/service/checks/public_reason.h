// Why a change was refused, for messages to people who may not read the configs.
#pragma once

#include <string>

#include "base/error.h"

namespace cc::service {

// The message of the error if it is about rules. The checks of contents can quote values, so those are only named.
inline std::string public_reason(const Error& why) {
  const bool is_about_rules = why.code == Code::conflict || why.code == Code::permission_denied ||
                              why.code == Code::unauthenticated || why.code == Code::not_found;
  if (is_about_rules) return why.message;
  return "a content has not passed its checks (" + std::string(why.reason.empty() ? to_string(why.code) : why.reason) +
         "); the console has the details";
}

}  // namespace cc::service
