// Non-blocking reads and writes on a connection, plain or TLS. Each call does what is possible now, and returns what to
// wait for.
#pragma once

#include <memory>
#include <string_view>

#include <boost/asio/basic_stream_socket.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>

#include "net/http/server.h"

struct ssl_st;
struct x509_st;

namespace cc::http {

using Socket = asio::basic_stream_socket<asio::ip::tcp, asio::io_context::executor_type>;

class Transport {
 public:
  enum class Status { done, want_read, want_write, closed };
  struct Progress {
    Status status = Status::done;
    std::size_t bytes = 0;  // transferred; may be more than 0 with any status
  };

  Transport(Socket socket, TlsContext* tls, bool http2 = false);  // null: no TLS; `http2`: protocol to accept by ALPN
  ~Transport();
  Transport(const Transport&) = delete;
  Transport& operator=(const Transport&) = delete;

  Progress handshake();  // done immediately for a plain connection, or when the client uses plain HTTP: see below
  Progress read(char* to, std::size_t size);  // done: at least one byte
  Progress write(std::string_view first, std::string_view second);
  // Whether TLS has buffered data that read() has not returned yet. The socket does not become readable for it.
  bool has_more() const;
  void shut_down() noexcept;  // closes the sending side
  void close() noexcept;
  // Makes the socket one of `context`. Call it on the thread of the present context, while nothing waits. The socket is
  // closed if this fails.
  void move_to(asio::io_context& context) noexcept;

  bool encrypted() const { return ssl_ != nullptr; }
  // After the handshake: the client used plain HTTP on a TLS port without permission.
  bool needs_tls() const { return needs_tls_; }
  const x509_st* certificate() const;  // this side's certificate; null without TLS
  Socket& socket() { return socket_; }

 private:
  struct FreeSession {
    void operator()(ssl_st* session) const noexcept;
  };
  Progress encrypted_write(std::string_view bytes);
  Progress look_at_first_byte();
  Status want(int result) const;

  Socket socket_;
  std::unique_ptr<ssl_st, FreeSession> ssl_;
  TlsContext* tls_;  // until the first byte was checked
  bool needs_tls_ = false;
};

}  // namespace cc::http
