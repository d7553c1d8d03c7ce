// Non-blocking I/O on a plain or TLS socket. Each call does what it can immediately, and returns what to wait for
// before calling again. Not thread-safe.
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
    std::size_t bytes_transferred = 0;  // Can be nonzero with any status.
  };

  // `tls` is null for a plain connection, and must otherwise outlive the handshake. `use_http2` selects the protocol
  // offered through ALPN.
  Transport(Socket socket, TlsContext* tls, bool use_http2 = false);
  ~Transport();
  Transport(const Transport&) = delete;
  Transport& operator=(const Transport&) = delete;

  // Also reports `done` if there is no TLS or the client speaks plain HTTP, so check is_plain_http_denied() afterwards.
  IoResult handshake();
  IoResult read(char* buffer, std::size_t size);  // `done` means that at least one byte was read.
  // Writes the two buffers in order. `done` means that both were written completely.
  IoResult write(std::string_view first_buffer, std::string_view second_buffer);
  // Returns true if TLS has buffered input that read() has not returned yet. That does not make the socket readable.
  bool has_buffered_input() const;
  void shutdown() noexcept;  // Closes only the sending side.
  void close() noexcept;
  // Rebinds the socket to `io_context`, or closes it on failure. Call it on the current context's thread, with no
  // asynchronous wait pending.
  void rebind_to(asio::io_context& io_context) noexcept;

  bool is_tls() const { return ssl_ != nullptr; }
  // After handshake(), returns true if the client used plain HTTP on a TLS port without being allowed to.
  bool is_plain_http_denied() const { return plain_http_denied_; }
  const x509_st* certificate() const;  // Returns the server's certificate, or null without TLS.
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
  TlsContext* tls_;  // Cleared once the first byte has been inspected.
  bool plain_http_denied_ = false;
};

}  // namespace cc::http
