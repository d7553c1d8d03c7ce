// Rules for user names.
#pragma once

#include <string>

#include "base/result.h"
#include "model/types.h"

namespace cc::service {

// invalid_argument also for names with a special meaning in audit records: "anonymous", "system", "key:…".
Result<> check_user_name(const std::string& name, const Limits& limits);

}  // namespace cc::service
