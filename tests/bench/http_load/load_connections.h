// Many connections to one server on one thread (epoll), for benchmarks. Sends prepared bytes and reads responses. Plain
// HTTP only. Not thread-safe; use one LoadConnections per thread.
#pragma once

#include <sys/socket.h>

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "http_load/reply_reader.h"

namespace cc::bench {

// The resolved address of a server.
struct Endpoint {
  sockaddr_storage address{};
  socklen_t length = 0;
  std::string host;  // for the Host header: "127.0.0.1:8848"

  // Returns a usage error for https, and unavailable if the name cannot be resolved.
  static Result<Endpoint> from_url(std::string_view url);
};

// Raises the limit for open files, so that all threads of a benchmark can have so many connections in total. Returns
// exhausted, with advice, if the system does not allow it.
Result<> raise_file_limit(std::size_t connection_count);

class LoadConnections {
 public:
  // Returns unavailable, with advice, if a connection is refused, or if a signal was deferred.
  static Result<std::unique_ptr<LoadConnections>> open(const Endpoint& endpoint, std::size_t connections);
  ~LoadConnections();
  LoadConnections(const LoadConnections&) = delete;
  LoadConnections& operator=(const LoadConnections&) = delete;

  std::size_t size() const { return connections_.size(); }
  void send(std::size_t connection, std::string_view bytes);

  using ReplyCallback = std::function<void(std::size_t connection, unsigned status)>;
  using DisconnectCallback = std::function<void(std::size_t connection)>;
  // Waits at most `timeout` for events and handles them. Reopens a lost connection before it calls `on_lost`; the
  // requests without a response are lost. Returns unavailable if the connection cannot be reopened.
  Result<> poll(std::chrono::milliseconds timeout, const ReplyCallback& on_reply, const DisconnectCallback& on_lost);

 private:
  struct Connection {
    int fd = -1;
    ReplyReader reader;
    std::string out;  // not sent yet
    bool write_pending = false;
  };

  LoadConnections(const Endpoint& endpoint, int epoll) : endpoint_(endpoint), epoll_(epoll) {}
  Result<> connect(std::size_t index);
  void close(std::size_t index);
  bool flush(std::size_t index);                                   // returns false if the connection was lost
  bool receive(std::size_t index, const ReplyCallback& on_reply);  // returns false if the connection was lost

  Endpoint endpoint_;
  int epoll_;
  std::vector<Connection> connections_;
  std::vector<char> buffer_ = std::vector<char>(256 * 1024);
};

}  // namespace cc::bench
