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
struct Tls {
  bool enabled = false;
  std::string ca_file;                     // CA of the servers' certificates; empty: the system's CAs
  std::string certificate_file, key_file;  // of this node, if servers require one; empty: none
};

// Not thread-safe. Does not own the socket, which must outlive it.
class RedisSocket {
 public:
  // The number of transferred bytes, and what to wait for before the next call (poll's POLLIN or POLLOUT; 0: nothing).
  struct Moved {
    std::size_t bytes = 0;
    short wait_for = 0;
  };

  explicit RedisSocket(int socket) : socket_(socket) {}
  // Uses TLS from now on. The server's certificate must be valid for `host`.
  Result<> encrypt(const Tls& tls, const std::string& host);
  // Call this until there is nothing to wait for. The error describes the problem with the server's certificate.
  Result<Moved> handshake();

  Result<Moved> send(std::string_view bytes);
  Result<Moved> receive(char* to, std::size_t size);

 private:
  struct FreeSession {
    void operator()(ssl_st* session) const noexcept;
  };
  Result<Moved> result_of(int result, std::size_t bytes) const;

  int socket_;
  std::unique_ptr<ssl_st, FreeSession> session_;
};

}  // namespace cc::redis
