// Detects client disconnects immediately, using a separate epoll instance with EPOLLRDHUP. An Asio wait would also
// complete when the client sends data, and would cost memory for every socket.
#pragma once

#include <functional>

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>

#include "base/async/task.h"

namespace cc::http {

// Use it only on the thread that runs `context`. If epoll resources are exhausted, it silently reports nothing.
class DisconnectWatcher {
 public:
  explicit DisconnectWatcher(asio::io_context& context);

  // Each socket is reported at most once. Closing the socket ends the watch.
  void watch(int socket_fd);
  // Runs until cancelled. The descriptor passed to `on_disconnect` may have been reused, so the callback must recheck
  // it.
  Task<> run(std::function<void(int socket_fd)> on_disconnect);

 private:
  asio::posix::stream_descriptor epoll_;
};

}  // namespace cc::http
