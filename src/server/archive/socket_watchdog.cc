#include "server/archive/socket_watchdog.h"

#include <sys/socket.h>

#include <algorithm>
#include <utility>

namespace cc::archive {

SocketWatchdog::SocketWatchdog(const Clock& clock) : clock_(clock), thread_([this](const std::stop_token& stop) { run(stop); }) {}

SocketWatchdog::~SocketWatchdog() = default;

std::uint64_t SocketWatchdog::add(Entry entry) {
  std::uint64_t id = 0;
  {
    const std::lock_guard lock(mutex_);
    id = ++last_id_;
    entries_.emplace(id, entry);
  }
  changed_.notify_all();
  return id;
}

void SocketWatchdog::remove(std::uint64_t id) {
  const std::lock_guard lock(mutex_);
  entries_.erase(id);
}

void SocketWatchdog::run(const std::stop_token& stop) {
  std::unique_lock lock(mutex_);
  while (!stop.stop_requested()) {
    const SteadyTime now = clock_.now();
    SteadyTime next = now + std::chrono::hours(1);
    for (auto& [id, entry] : entries_) {
      if (entry.deadline <= now) {
        ::shutdown(entry.socket, SHUT_RDWR);
        entry.deadline = SteadyTime::max();
      }
      next = std::min(next, entry.deadline);
    }
    const std::uint64_t seen = last_id_;
    changed_.wait_for(lock, stop, next - now, [&] { return last_id_ != seen; });
  }
}

SocketWatchdog::Guard::Guard(SocketWatchdog& owner, int socket, SteadyTime deadline, std::stop_token stop_token)
    : owner_(owner),
      id_(owner.add({.socket = socket, .deadline = deadline})),
      on_stop_(std::move(stop_token), [socket] { ::shutdown(socket, SHUT_RDWR); }) {}

SocketWatchdog::Guard::~Guard() {
  owner_.remove(id_);
}

}  // namespace cc::archive
