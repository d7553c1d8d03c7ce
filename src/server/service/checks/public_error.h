// Explains a rejected change to people who may not read the configs.
#pragma once

#include "base/error.h"
#include "server/service/checks/errors.h"

namespace cc::service {

// Returns the error if it is about rules. Content checks can quote values, so only their reason is returned.
inline Error to_public_error(const Error& error) {
  const bool is_about_rules = error.code == Code::conflict || error.code == Code::permission_denied ||
                              error.code == Code::unauthenticated || error.code == Code::not_found;
  if (is_about_rules) return error;
  return errors::ContentFailedChecks{.reason = error.reason.empty() ? to_string(error.code) : error.reason};
}

}  // namespace cc::service
