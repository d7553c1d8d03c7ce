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

// 10.0.0.1 for ::ffff:10.0.0.1, as which a socket of IPv6 reports that address.
asio::ip::address unmap_ipv4(const asio::ip::address& address);

class NodeSocket;

// All connections: closes expired ones, and all of them when the network ends.
class NodeSocketRegistry {
 public:
  void check_timeouts(SteadyTime now);
  void close_all();  // also closes new connections immediately

 private:
  friend class NodeSocket;
  std::list<NodeSocket*> node_sockets_;
  bool closed_ = false;
};

class NodeSocket {
 public:
  // `io` and `registry` must outlive it.
  NodeSocket(asio::io_context& io, NodeSocketRegistry& registry, TlsContextPtr tls);
  NodeSocket(Socket socket, NodeSocketRegistry& registry, TlsContextPtr tls);
  ~NodeSocket();
  NodeSocket(const NodeSocket&) = delete;
  NodeSocket& operator=(const NodeSocket&) = delete;

  // Errors are half a sentence without the name of the other node, which the caller adds.
  Task<Result<>> connect(asio::ip::tcp::endpoint endpoint);
  // Whether the other side begins with TLS. Does not consume the data.
  Task<Result<bool>> detect_tls();
  // The dialer chooses `purpose`. permission_denied: the other side has another secret, or one side does not trust the
  // certificate of the other. invalid_argument: it uses another version of the protocol.
  Task<Result<>> handshake(ConnectionSide side, ConnectionPurpose purpose = ConnectionPurpose::messages);
  // After handshake() has succeeded:
  ConnectionPurpose purpose() const { return purpose_; }
  std::string compute_auth_proof(std::string_view secret, ConnectionSide side);
  std::optional<CertificateInfo> peer_certificate();  // nothing if the nodes use no certificates
  Task<Result<std::size_t>> read_some(char* out, std::size_t size);
  Task<Result<>> read(std::string& out, std::size_t size);  // exactly `size` bytes, appended
  Task<Result<>> write(std::string_view bytes);
  // Ends sending. Closing immediately would discard data that the other side has not read yet, so the caller must read
  // until the other side closes, or until the timeout.
  void shutdown_send(std::chrono::milliseconds timeout);
  Task<> linger(std::chrono::milliseconds timeout);  // calls shutdown_send(), and reads until the end
  void close();
  std::optional<asio::ip::address> peer_ip() const;
  bool is_open() const { return socket_.is_open(); }
  bool has_input() const;  // data has arrived that was not read yet

  // Closes the connection, with `timeout`, if data waits for this time, and the other side neither acknowledges nor
  // sends any. TCP_USER_TIMEOUT would also end a connection whose data flows: a proxy before a thin link accepts
  // nothing for seconds, until it has passed on a good part of its buffer. So that option gets a much longer time, for
  // kernels that do not report the counters.
  void set_tcp_timeout(std::chrono::milliseconds timeout);
  // Closes the connection at this time, with `timeout`; nullopt: never.
  void set_deadline(std::optional<SteadyTime> deadline) { deadline_ = deadline; }
  // The same if an operation makes no progress for this time.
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
  std::optional<std::chrono::milliseconds> tcp_timeout_, stall_timeout_;
  std::uint64_t traffic_counter_ = 0;        // grows when the other side acknowledges or sends data
  std::optional<SteadyTime> waiting_since_;  // data waits, and traffic_counter_ has not grown
  SteadyTime last_progress_at_{};            // start or last progress of the current operation
  int pending_operation_count_ = 0;          // number of running operations
  bool timed_out_ = false;
  bool handshake_done_ = false;
};

}  // namespace cc::consensus
