// Enforces deadlines on blocking library calls that have none. A background thread shuts the socket down at the
// deadline, as does cancellation, which makes the call fail immediately.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <stop_token>
#include <thread>

#include "base/clock.h"
#include "base/mutex.h"

namespace cc::archive {

// Thread-safe. Must outlive its guards.
class SocketWatchdog {
 public:
  explicit SocketWatchdog(const Clock& clock);

  // Watches a socket for the guard's lifetime. Destroy the guard before closing the socket, or the watchdog could shut
  // down a reused descriptor.
  class Guard;

 private:
  struct WatchedSocket {
    int socket_fd;
    SteadyTime deadline;
  };
  std::uint64_t add(WatchedSocket entry);
  void remove(std::uint64_t id);
  void run(const std::stop_token& stop);

  const Clock& clock_;
  Mutex mutex_;
  StoppableCondVar changed_;
  std::map<std::uint64_t, WatchedSocket> sockets_by_id_ GUARDED_BY(mutex_);
  std::uint64_t last_id_ GUARDED_BY(mutex_) = 0;
  std::jthread thread_;
};

class SocketWatchdog::Guard {
 public:
  Guard(SocketWatchdog& watchdog, int socket_fd, SteadyTime deadline, std::stop_token stop_token);
  Guard(const Guard&) = delete;
  Guard& operator=(const Guard&) = delete;
  ~Guard();

 private:
  SocketWatchdog& watchdog_;
  std::uint64_t id_;
  std::stop_callback<std::function<void()>> on_stop_;
};

}  // namespace cc::archive
