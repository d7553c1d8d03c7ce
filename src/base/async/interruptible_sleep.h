#pragma once

#include <chrono>
#include <stop_token>

#include "base/mutex.h"

namespace cc {

// Blocks for `duration`, or until a stop is requested.
inline void interruptible_sleep(std::chrono::milliseconds duration, const std::stop_token& stop) {
  Mutex mutex;  // Guards nothing, but the condition variable needs one.
  StoppableCondVar stopped;
  MutexLock lock(mutex);
  stopped.wait_for(lock, stop, duration, [] { return false; });
}

}  // namespace cc
