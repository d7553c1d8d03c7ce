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
  struct IoResult {
    Status status = Status::done;
    std::size_t bytes_transferred = 0;  // transferred; may be more than 0 with any status
  };

  Transport(Socket socket, TlsContext* tls,
            bool use_http2 = false);  // null: no TLS; `use_http2`: protocol to accept by ALPN
  ~Transport();
  Transport(const Transport&) = delete;
  Transport& operator=(const Transport&) = delete;

  IoResult handshake();  // done immediately for a plain connection, or when the client uses plain HTTP: see below
  IoResult read(char* buffer, std::size_t size);  // done: at least one byte
  IoResult write(std::string_view first_buffer, std::string_view second_buffer);
  // Whether TLS has buffered data that read() has not returned yet. The socket does not become readable for it.
  bool has_buffered_input() const;
  void shutdown() noexcept;  // closes the sending side
  void close() noexcept;
  // Makes the socket one of `context`. Call it on the thread of the present context, while nothing waits. The socket is
  // closed if this fails.
  void move_to(asio::io_context& context) noexcept;

  bool is_tls() const { return ssl_ != nullptr; }
  // After the handshake: the client used plain HTTP on a TLS port without permission.
  bool is_plain_http_denied() const { return plain_http_denied_; }
  const x509_st* certificate() const;  // this side's certificate; null without TLS
  Socket& socket() { return socket_; }

 private:
  struct SessionDeleter {
    void operator()(ssl_st* session) const noexcept;
  };
  IoResult write_tls(std::string_view bytes);
  IoResult sniff_protocol();
  Status ssl_status(int result) const;

  Socket socket_;
  std::unique_ptr<ssl_st, SessionDeleter> ssl_;
  TlsContext* tls_;  // until the first byte was checked
  bool plain_http_denied_ = false;
};

}  // namespace cc::http
