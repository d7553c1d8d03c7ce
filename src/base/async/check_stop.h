// For long work that can be stopped: call it between two parts.
#pragma once

#include <stop_token>

#include "base/async/errors.h"
#include "base/result.h"

namespace cc {

// unavailable once a stop is requested.
inline Result<> check_not_stopped(const std::stop_token& stop) {
  if (!stop.stop_requested()) return {};
  return fail(errors::StopRequested{});
}

}  // namespace cc
