#include "server/archive/socket_watchdog.h"

#include <sys/socket.h>

#include <algorithm>
#include <utility>

#include "base/mutex.h"
#include "base/system/thread_name.h"

namespace cc::archive {

SocketWatchdog::SocketWatchdog(const Clock& clock)
    : clock_(clock), thread_([this](const std::stop_token& stop) { run(stop); }) {}

std::uint64_t SocketWatchdog::add(WatchedSocket entry) {
  std::uint64_t id = 0;
  {
    const MutexLock lock(mutex_);
    id = ++last_id_;
    sockets_by_id_.emplace(id, entry);
  }
  changed_.notify_all();
  return id;
}

void SocketWatchdog::remove(std::uint64_t id) {
  const MutexLock lock(mutex_);
  sockets_by_id_.erase(id);
}

void SocketWatchdog::run(const std::stop_token& stop) {
  set_thread_name("cc-pg-watchdog");
  MutexLock lock(mutex_);
  while (!stop.stop_requested()) {
    const SteadyTime now = clock_.now();
    SteadyTime next = now + std::chrono::hours(1);
    for (auto& [id, entry] : sockets_by_id_) {
      if (entry.deadline <= now) {
        ::shutdown(entry.socket_fd, SHUT_RDWR);
        entry.deadline = SteadyTime::max();
      }
      next = std::min(next, entry.deadline);
    }
    const std::uint64_t seen = last_id_;
    changed_.wait_for(lock, stop, next - now, [&]() REQUIRES(mutex_) { return last_id_ != seen; });
  }
}

SocketWatchdog::Guard::Guard(SocketWatchdog& watchdog, int socket_fd, SteadyTime deadline, std::stop_token stop_token)
    : watchdog_(watchdog),
      id_(watchdog.add({.socket_fd = socket_fd, .deadline = deadline})),
      on_stop_(std::move(stop_token), [socket_fd] { ::shutdown(socket_fd, SHUT_RDWR); }) {}

SocketWatchdog::Guard::~Guard() {
  watchdog_.remove(id_);
}

}  // namespace cc::archive
