// Time limits for blocking calls of a library without deadlines: closes their socket at the limit or when they are
// cancelled, so that the calls fail immediately.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <stop_token>
#include <thread>

#include "base/clock.h"

namespace cc::archive {

// Thread-safe.
class Watchdog {
 public:
  explicit Watchdog(const Clock& clock);
  ~Watchdog();

  // Watches a socket until it is destroyed, which must happen before the socket is closed.
  class Watch;

 private:
  struct Watched {
    int socket;
    Mono until;
  };
  std::uint64_t add(Watched watched);
  void remove(std::uint64_t number);
  void run(const std::stop_token& stop);

  const Clock& clock_;
  std::mutex mutex_;
  std::condition_variable_any changed_;
  std::map<std::uint64_t, Watched> watched_;  // guarded by mutex_
  std::uint64_t last_ = 0;                    // guarded by mutex_
  std::jthread thread_;
};

class Watchdog::Watch {
 public:
  Watch(Watchdog& owner, int socket, Mono until, std::stop_token cancelled);
  Watch(const Watch&) = delete;
  Watch& operator=(const Watch&) = delete;
  ~Watch();

 private:
  Watchdog& owner_;
  std::uint64_t number_;
  std::stop_callback<std::function<void()>> cancelled_;
};

}  // namespace cc::archive
