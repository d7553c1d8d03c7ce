#pragma once

#include <stop_token>

#include "base/async/errors.h"
#include "base/result.h"

namespace cc {

// Fails with unavailable if a stop has been requested. Long-running work calls this between steps.
inline Result<> check_not_stopped(const std::stop_token& stop) {
  if (!stop.stop_requested()) return {};
  return fail(errors::StopRequested{});
}

}  // namespace cc
