// The server side of one HTTP connection. Not thread-safe: only the thread of the ConnectionManager that currently
// holds it may use it.
//
// A connection runs one coroutine at a time. Parsing and writing are ordinary functions, which do what they can without
// blocking and return what to wait for. While a handler waits, the connection holds no read buffer or parser. Memory
// held for slow clients counts against ResourceUsage.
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
  // A `health_probe_only` connection is over the connection limit, and serves only Server::Options::health_probe_paths.
  Connection(ConnectionManager& manager, Socket socket, std::string remote_address, bool health_probe_only);
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  // Serves the connection until it ends, or until a request has to go to the background thread.
  Task<> run();
  // Continues after move_to(). On the background thread it ends after one response.
  Task<> resume_after_move();

  // These support handing the connection to another thread. Call them only while its coroutine is not running.
  ConnectionManager& owning_manager() const { return owner_; }  // Returns the manager that accepted it.
  bool has_offloaded_request() const { return offloaded_ && request_ && !aborted_; }
  HandlerCost handler_cost() const { return handler_cost_; }  // of the current request
  void move_to(ConnectionManager& manager, asio::io_context& context);
  bool is_aborted() const { return aborted_; }
  void mark_aborted() { aborted_ = true; }

  asio::cancellation_signal& cancel_signal() { return cancel_signal_; }
  bool is_health_probe_only() const { return health_probe_only_; }
  const std::string& remote_address() const { return remote_address_; }

  // The timeout sweep and shutdown call these three. They may destroy the connection before returning.
  void check_deadline(SteadyTime now);
  void close_when_idle();
  void abort();  // Closes the socket and cancels the handler, after a disconnect or the shutdown deadline.
  // Closes this connection to free a slot for a new one.
  // REQUIRES: eviction_cost() != kNeverEvictPriority
  void evict();
  // The eviction priority ranks how much work closing would lose, starting at 0 for an idle connection. It is
  // kNeverEvictPriority while a handler runs, or if the connection was already evicted.
  static constexpr unsigned kNeverEvictPriority = 4;
  unsigned eviction_cost() const;
  SteadyTime deadline() const { return deadline_; }
  // Returns true if the same handler was running at the previous call, which makes a disconnect check worthwhile.
  bool detect_long_running_handler();
  int fd() { return transport_.socket().native_handle(); }
  bool is_long_polling() const { return phase_ == Phase::handling && request_ && request_->is_long_polling(); }

  int watched_fd = -1;  // Maintained by ConnectionManager::watch_for_disconnect().

 private:
  // The phase determines which timeout applies.
  enum class Phase : unsigned char { handshake, idle, header, body, handling, sending, lingering };
  enum class ReceiveResult : unsigned char { complete, need_more, rejected, closed };
  friend class ChunkWriter;

  // The remaining time for a client to receive the response, renewed for each MiB.
  struct WriteBudget {
    SteadyTime::duration time_remaining;
    std::size_t bytes_written = 0;
  };

  // The part of a large or streamed response that could not be written immediately.
  struct PendingResponse {
    Response response;
    std::string head;
    std::string_view body;  // The unsent part, as a view into `response`.
  };

  SteadyTime on_long_poll_started() override;
  void enter_phase(Phase phase);
  void enter_phase(Phase phase, SteadyTime now);
  Task<> wait_for_socket();
  Task<bool> run_handshake();
  Task<bool> receive_proxy_header();  // Returns false if the connection should be closed.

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

  const Handler* route_request();  // Returns null if it has responded itself, or the request must be offloaded.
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
  ConnectionManager* manager_;  // The manager of the thread that currently runs the connection.
  Transport transport_;
  asio::cancellation_signal cancel_signal_;
  std::string remote_address_;  // From the socket or the PROXY header. Request headers can override it per request.
  std::string pending_input_;   // The bytes from pending_offset_ onward are not parsed yet.
  std::uint32_t pending_offset_ = 0;
  MemoryReservation pending_reservation_;  // Accounts for a large, incomplete header.
  HeaderScanner header_scanner_;
  std::unique_ptr<Request> request_;       // Set from the end of the header until the response is sent.
  std::unique_ptr<RequestParser> parser_;  // Set while the body is being received.
  std::unique_ptr<RequestError> rejection_;
  std::unique_ptr<PendingResponse> pending_response_;
  boost::system::error_code error_;
  SteadyTime deadline_ = SteadyTime::max();
  SteadyTime started_at_{};
  AcceptedEncodings accepted_encodings_;
  unsigned short response_status_ = 0;
  unsigned char consecutive_responses_ = 0;  // Responses sent since the coroutine last yielded.
  Phase phase_ = Phase::idle;
  Transport::Status awaited_io_ = Transport::Status::want_read;
  const bool health_probe_only_;
  bool from_trusted_proxy_;  // Describes remote_address_.
  bool has_proxy_header_ = false;
  bool is_first_request_ = true;
  bool is_http11_ = true;
  bool keep_alive_ = true;
  bool evicted_ = false;
  bool expired_ = false;
  bool aborted_ = false;
  bool seen_by_sweep_ = false;  // See detect_long_running_handler().
  bool offloaded_ = false;      // The current request is going to a background thread, or has been on one.
  HandlerCost handler_cost_ = HandlerCost::unbounded;
  bool admitted_ = false;  // The current request has passed admit_large_body.
};

}  // namespace cc::http
