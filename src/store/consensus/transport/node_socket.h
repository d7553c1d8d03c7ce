// One TLS connection between nodes. Network thread only.
#pragma once

#include <chrono>
#include <cstdint>
#include <list>
#include <optional>
#include <string>
#include <string_view>

#include <boost/asio/basic_stream_socket.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl/stream.hpp>

#include "base/async/task.h"
#include "base/clock.h"
#include "base/crypto/certificate.h"
#include "base/system/file.h"
#include "store/consensus/transport/tls.h"

namespace cc::consensus {

using Socket = asio::basic_stream_socket<asio::ip::tcp, asio::io_context::executor_type>;

// Converts an IPv4-mapped address, as IPv6 sockets report it, to IPv4: ::ffff:10.0.0.1 becomes 10.0.0.1.
asio::ip::address unmap_ipv4(const asio::ip::address& address);

class NodeSocket;

// Tracks all sockets, without owning them, to enforce their timeouts and close them at shutdown.
class NodeSocketRegistry {
 public:
  void check_timeouts(SteadyTime now);
  void close_all();  // also closes new connections immediately

 private:
  friend class NodeSocket;
  std::list<NodeSocket*> node_sockets_;
  bool closed_ = false;
};

// Error messages are clauses without the peer's name, which the caller adds.
class NodeSocket {
 public:
  // `io` and `registry` must outlive it.
  NodeSocket(asio::io_context& io, NodeSocketRegistry& registry, TlsContextPtr tls);
  NodeSocket(Socket socket, NodeSocketRegistry& registry, TlsContextPtr tls);
  ~NodeSocket();
  NodeSocket(const NodeSocket&) = delete;
  NodeSocket& operator=(const NodeSocket&) = delete;

  Task<Result<>> connect(asio::ip::tcp::endpoint endpoint);
  // Returns true if the peer's first byte starts a TLS handshake. Does not consume it.
  Task<Result<bool>> detect_tls();
  // Performs the TLS handshake. Only the dialer's `purpose` is used. Fails with `permission_denied` if the secrets
  // differ or a certificate is not trusted, and with `invalid_argument` if the protocol versions differ.
  Task<Result<>> handshake(ConnectionSide side, ConnectionPurpose purpose = ConnectionPurpose::messages);
  // After handshake() has succeeded:
  ConnectionPurpose purpose() const { return purpose_; }
  std::string compute_auth_proof(std::string_view secret, ConnectionSide side);
  std::optional<CertificateInfo> peer_certificate();  // nullopt if certificates are not in use.
  Task<Result<std::size_t>> read_some(char* out, std::size_t size);
  Task<Result<>> read_exactly(std::string& out, std::size_t size);  // Appends exactly `size` bytes.
  Task<Result<>> write(std::string_view bytes);
  // Half-closes the connection. A full close could discard data that the peer has not read yet, so the caller must keep
  // reading until the peer closes or `timeout` expires.
  void shutdown_send(std::chrono::milliseconds timeout);
  Task<> shutdown_and_drain(std::chrono::milliseconds timeout);  // calls shutdown_send(), and reads until the end
  void close();
  std::optional<asio::ip::address> peer_ip() const;
  bool is_open() const { return socket_.is_open(); }
  bool has_unread_data() const;  // data has arrived that was not read yet

  // Times out the connection if outgoing data has been pending this long while the peer neither acknowledges nor sends
  // anything.
  //
  // TCP_USER_TIMEOUT would also kill working connections: a proxy in front of a slow link accepts nothing for seconds
  // while it drains its buffer. So that option is set much higher, as a fallback for kernels that do not report the
  // counters.
  void set_tcp_ack_timeout(std::chrono::milliseconds timeout);
  // Closes the connection at `deadline`, failing its operations with `timeout`. nullopt clears the deadline.
  void set_deadline(std::optional<SteadyTime> deadline) { deadline_ = deadline; }
  // Times out the connection if an operation makes no progress for this long.
  void set_stall_timeout(std::chrono::milliseconds timeout) { stall_timeout_ = timeout; }

 private:
  friend class NodeSocketRegistry;
  class OperationGuard;
  void check_timeouts(SteadyTime now);
  bool is_stuck(SteadyTime now);
  Error translate_error(const boost::system::error_code& error);

  Socket socket_;
  const TlsContextPtr tls_context_;
  asio::ssl::stream<Socket&> tls_stream_;
  ConnectionPurpose purpose_ = ConnectionPurpose::messages;
  NodeSocketRegistry& registry_;
  std::list<NodeSocket*>::iterator registry_position_;
  std::optional<SteadyTime> deadline_;
  std::optional<std::chrono::milliseconds> tcp_ack_timeout_, stall_timeout_;
  std::uint64_t traffic_counter_ = 0;        // grows when the other side acknowledges or sends data
  std::optional<SteadyTime> waiting_since_;  // Since when data has been pending without any traffic.
  SteadyTime last_progress_at_{};            // start or last progress of the current operation
  int pending_operation_count_ = 0;
  bool timed_out_ = false;
  bool handshake_done_ = false;
};

}  // namespace cc::consensus
