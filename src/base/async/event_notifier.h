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

  std::uint64_t notification_count() const {
    const MutexLock lock(mutex_);
    return notification_count_;
  }

  // Blocks until the notification count exceeds `last_seen_count`, `timeout` elapses, or a stop is requested. Returns
  // the current count. Pass it to the next call so that no notification is missed.
  std::uint64_t wait_for_notification(std::uint64_t last_seen_count, std::chrono::milliseconds timeout,
                                      const std::stop_token& stop) {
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
