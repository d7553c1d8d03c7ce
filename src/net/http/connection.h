// One HTTP connection: receives requests and sends responses.
//
// A connection has one coroutine at a time. Parsing and writing are ordinary functions: they do what is possible
// without waiting, and return what to wait for. While a handler waits, the connection has neither read buffer nor
// parser. Memory for slow clients counts against http::ResourceUsage.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <boost/asio/cancellation_signal.hpp>

#include "net/http/message/request_parser.h"
#include "net/http/message/request_response.h"
#include "net/http/router.h"
#include "net/http/transport/transport.h"

namespace cc::http {

class ConnectionManager;

class Connection final : private LongPollObserver {
 public:
  // `health_probe_only`: all regular places are taken; only health checks (Server::Options::probes) are answered.
  Connection(ConnectionManager& manager, Socket socket, std::string remote_address, bool health_probe_only);
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  // Serves the connection until it ends, or until a request has to go to the background thread.
  Task<> run();
  // Continues after move_to(). On the background thread it ends after one response.
  Task<> resume();

  // For moving between threads, while no coroutine of the connection runs.
  ConnectionManager& owner() const { return owner_; }  // the manager that has accepted it
  bool has_offloaded_request() const { return offloaded_ && request_ && !aborted_; }
  bool is_bounded_cost_read() const { return bounded_cost_read_; }  // which background server that request is for
  void move_to(ConnectionManager& manager, asio::io_context& context);
  bool is_aborted() const { return aborted_; }
  void mark_aborted() { aborted_ = true; }

  asio::cancellation_signal& cancel_signal() { return cancel_signal_; }
  bool is_health_probe_only() const { return health_probe_only_; }
  const std::string& remote_address() const { return remote_address_; }

  // Called by the sweep and at shutdown. They may destroy the connection before they return.
  void check_deadline(SteadyTime now);
  void close_when_idle();
  void abort();  // the client has disconnected, or the time for shutdown is over
  // Closes this connection in favour of a new one. Not while a handler runs: see eviction_priority().
  void evict();
  // How much work closing it would lose, from 0 for an idle connection; kNeverEvictPriority while a handler runs, or
  // when it is already closing.
  static constexpr unsigned kNeverEvictPriority = 4;
  unsigned eviction_priority() const;
  SteadyTime deadline() const { return deadline_; }
  // Whether the same handler was already running at the last call: then it is worth checking whether the client is
  // still connected.
  bool detect_long_running_handler();
  int fd() { return transport_.socket().native_handle(); }
  bool is_long_polling() const { return phase_ == Phase::handling && request_ && request_->is_long_polling(); }

  int watched_fd = -1;  // for ConnectionManager::watch_for_disconnect()

 private:
  // The state, which determines the time limit.
  enum class Phase : unsigned char { handshake, idle, header, body, handling, sending, lingering };
  enum class ReceiveResult : unsigned char { complete, need_more, rejected, closed };
  friend class ChunkWriter;

  // The remaining time for a client to receive the response, renewed for each MiB.
  struct WriteBudget {
    SteadyTime::duration time_remaining;
    std::size_t bytes_written = 0;
  };

  // The rest of a response that the socket did not accept at once: large bodies and streams.
  struct PendingResponse {
    Response response;
    std::string head;
    std::string_view body;  // of the response
  };

  SteadyTime on_long_poll_started() override;
  void enter_phase(Phase phase);
  void enter_phase(Phase phase, SteadyTime now);
  Task<> wait_for_socket();
  Task<bool> run_handshake();
  Task<bool> receive_proxy_header();  // false: close the connection

  ReceiveResult start_receive();
  ReceiveResult receive();
  ReceiveResult parse(std::string_view input, std::size_t& consumed);
  ReceiveResult parse_body(std::string_view input, std::size_t& consumed);
  ReceiveResult finish_parsing();
  ReceiveResult reject(RequestError rejection);
  ReceiveResult reject_request_line(std::string_view line, RequestError rejection);
  ReceiveResult handle_wait_error();
  ReceiveResult send_continue();
  bool reserve_body_memory();
  bool reserve_header_memory();
  void release_buffer();

  const Handler* route_request();  // null: already answered with an error, or it goes to the background thread
  bool is_in_background() const { return manager_ != &owner_; }
  void respond(Response response);
  void respond_internal_error(std::string_view reason);
  void send_rejection();
  bool reserve_response_memory(const Response& response);
  bool has_response_memory();
  Task<> finish_response();
  Task<> send_stream(const Response& response);
  WriteBudget make_write_budget() const;
  Task<Result<>> write_all(std::string head, std::string_view body, WriteBudget& write_budget);
  SteadyTime complete_request();
  Task<> linger();

  ConnectionManager& owner_;
  ConnectionManager* manager_;  // of the thread on which the connection is now
  Transport transport_;
  asio::cancellation_signal cancel_signal_;
  std::string remote_address_;  // from the socket or the PROXY header; a request may name another one
  std::string pending_input_;   // received but not parsed; begins at pending_offset_
  std::uint32_t pending_offset_ = 0;
  MemoryReservation pending_reservation_;  // memory of a large, incomplete header
  HeaderScanner header_scanner_;
  std::unique_ptr<Request> request_;       // from the end of the header until the response is sent
  std::unique_ptr<RequestParser> parser_;  // while the body is received
  std::unique_ptr<RequestError> rejection_;
  std::unique_ptr<PendingResponse> pending_response_;
  boost::system::error_code error_;
  SteadyTime deadline_ = SteadyTime::max();
  SteadyTime started_at_{};
  AcceptedEncodings accepted_encodings_;
  unsigned short response_status_ = 0;       // status of the response
  unsigned char consecutive_responses_ = 0;  // consecutive requests without waiting
  Phase phase_ = Phase::idle;
  Transport::Status awaited_io_ = Transport::Status::want_read;
  const bool health_probe_only_;
  bool from_trusted_proxy_;  // remote_address_ belongs to a trusted proxy
  bool has_proxy_header_ = false;
  bool is_first_request_ = true;
  bool is_http11_ = true;
  bool keep_alive_ = true;  // the connection stays open after this response
  bool evicted_ = false;    // closed in favour of a new connection
  bool expired_ = false;
  bool aborted_ = false;
  bool seen_by_sweep_ = false;      // see detect_long_running_handler()
  bool offloaded_ = false;          // the current request goes to the background thread, or has been there
  bool bounded_cost_read_ = false;  // see is_bounded_cost_read()
  bool admitted_ = false;           // the client may send a large body
};

}  // namespace cc::http
