// Wakes threads that wait for an event. The event carries no data: a woken thread checks the state itself. Thread-safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <stop_token>

#include "base/mutex.h"

namespace cc {

class EventNotifier {
 public:
  void notify() {
    {
      const MutexLock lock(mutex_);
      ++notification_count_;
    }
    notified_.notify_all();
  }

  // The number of notifications so far.
  std::uint64_t notification_count() const {
    const MutexLock lock(mutex_);
    return notification_count_;
  }

  // Waits until there were more notifications than `last_seen_count`, for `timeout`, or until a stop is requested.
  // Returns the number of notifications; pass it to the next call, so that none is missed.
  std::uint64_t wait(std::uint64_t last_seen_count, std::chrono::milliseconds timeout, const std::stop_token& stop) {
    MutexLock lock(mutex_);
    notified_.wait_for(lock, stop, timeout, [&]() REQUIRES(mutex_) { return notification_count_ > last_seen_count; });
    return notification_count_;
  }

 private:
  mutable Mutex mutex_;
  StoppableCondVar notified_;
  std::uint64_t notification_count_ GUARDED_BY(mutex_) = 0;
};

}  // namespace cc
