// Sleeps; returns early when a stop is requested.
#pragma once

#include <chrono>
#include <stop_token>

#include "base/mutex.h"

namespace cc {

inline void interruptible_sleep(std::chrono::milliseconds duration, const std::stop_token& stop) {
  Mutex mutex;  // only for the wait
  StoppableCondVar stopped;
  MutexLock lock(mutex);
  stopped.wait_for(lock, stop, duration, [] { return false; });
}

}  // namespace cc
