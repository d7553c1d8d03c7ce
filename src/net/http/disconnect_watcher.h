// Tells at once when the client of a socket disconnects. A wait of Asio would also end when the client sends data, and
// would cost memory for each socket.
#pragma once

#include <functional>

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>

#include "base/async/task.h"

namespace cc::http {

// Belongs to the thread of `context`. If the system has no resources for it, it reports nothing.
class DisconnectWatcher {
 public:
  explicit DisconnectWatcher(asio::io_context& context);

  // The socket is reported once at most. Closing it ends the watch.
  void watch(int socket_fd);
  // Runs until it is cancelled. The descriptor that `on_disconnect` gets may belong to a newer socket by then.
  Task<> run(std::function<void(int socket_fd)> on_disconnect);

 private:
  asio::posix::stream_descriptor epoll_;
};

}  // namespace cc::http
