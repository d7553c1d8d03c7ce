#include "net/http/disconnect_watcher.h"

#include <sys/epoll.h>
#include <unistd.h>

#include <array>
#include <cstddef>

#include <boost/asio/redirect_error.hpp>

namespace cc::http {

DisconnectWatcher::DisconnectWatcher(asio::io_context& context) : epoll_(context) {
  const int descriptor = ::epoll_create1(EPOLL_CLOEXEC);
  if (descriptor < 0) return;
  boost::system::error_code error;
  epoll_.assign(descriptor, error);
  if (error) ::close(descriptor);
}

void DisconnectWatcher::watch(int socket_fd) {
  epoll_event event{};
  event.events = EPOLLRDHUP | EPOLLONESHOT;
  event.data.fd = socket_fd;
  if (epoll_.is_open()) ::epoll_ctl(epoll_.native_handle(), EPOLL_CTL_ADD, socket_fd, &event);
}

Task<> DisconnectWatcher::run(std::function<void(int socket_fd)> on_disconnect) {
  std::array<epoll_event, 64> events{};
  while (epoll_.is_open()) {
    boost::system::error_code error;
    co_await epoll_.async_wait(asio::posix::stream_descriptor::wait_read,
                               asio::redirect_error(asio::use_awaitable, error));
    if (error) co_return;
    for (int count = 1; count > 0;) {
      count = ::epoll_wait(epoll_.native_handle(), events.data(), static_cast<int>(events.size()), 0);
      for (int i = 0; i < count; ++i)
        on_disconnect(events[static_cast<std::size_t>(i)].data.fd);
    }
  }
}

}  // namespace cc::http
