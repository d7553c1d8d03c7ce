// The connection between a node and Redis, plain or with TLS, on a connected non-blocking socket.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "base/result.h"

struct ssl_st;

namespace cc::redis {

// TLS settings for Redis and the Sentinels. All files are PEM, and are read for each new connection: renewed files need
// no restart.
struct TlsOptions {
  bool enabled = false;
  std::string ca_file;                     // CA of the servers' certificates; empty: the system's CAs
  std::string certificate_file, key_file;  // of this node, if servers require one; empty: none
};

// Not thread-safe. Does not own the socket, which must outlive it.
class RedisSocket {
 public:
  // The number of transferred bytes, and what to wait for before the next call (poll's POLLIN or POLLOUT; 0: nothing).
  struct IoResult {
    std::size_t bytes_transferred = 0;
    short poll_events = 0;
  };

  explicit RedisSocket(int socket_fd) : socket_fd_(socket_fd) {}
  // Uses TLS from now on. The server's certificate must be valid for `host`.
  Result<> start_tls(const TlsOptions& tls, const std::string& host);
  // Call this until there is nothing to wait for. The error describes the problem with the server's certificate.
  Result<IoResult> handshake();

  Result<IoResult> send(std::string_view bytes);
  Result<IoResult> receive(char* buffer, std::size_t size);

 private:
  struct SessionDeleter {
    void operator()(ssl_st* session) const noexcept;
  };
  Result<IoResult> from_ssl_result(int result, std::size_t bytes) const;

  int socket_fd_;
  std::unique_ptr<ssl_st, SessionDeleter> session_;
};

}  // namespace cc::redis
