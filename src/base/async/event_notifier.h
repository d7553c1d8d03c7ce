// Wakes threads that wait for an event. The event carries no data: a woken thread checks the state itself. Thread-safe.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <mutex>
#include <stop_token>

namespace cc {

class EventNotifier {
 public:
  void notify() {
    {
      const std::lock_guard lock(mutex_);
      ++notification_count_;
    }
    notified_.notify_all();
  }

  // The number of notifications so far.
  std::uint64_t notification_count() const {
    const std::lock_guard lock(mutex_);
    return notification_count_;
  }

  // Waits until there were more notifications than `last_seen_count`, for `timeout`, or until a stop is requested. Returns the
  // number of notifications; pass it to the next call, so that none is missed.
  std::uint64_t wait(std::uint64_t last_seen_count, std::chrono::milliseconds timeout, const std::stop_token& stop) {
    std::unique_lock lock(mutex_);
    notified_.wait_for(lock, stop, timeout, [&] { return notification_count_ > last_seen_count; });
    return notification_count_;
  }

 private:
  mutable std::mutex mutex_;
  std::condition_variable_any notified_;
  std::uint64_t notification_count_ = 0;  // guarded by mutex_
};

}  // namespace cc
