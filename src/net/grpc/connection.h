// One client's gRPC connection: its socket, calls and Service. It is owned by a ConnectionManager, and used only on
// that manager's I/O thread.
//
// An idle connection has no coroutine, and no buffers except those of its nghttp2 session.
#pragma once

#include <exception>
#include <list>
#include <memory>
#include <string>

#include <boost/asio/cancellation_signal.hpp>

#include "base/clock.h"
#include "net/grpc/http2_session.h"
#include "net/grpc/message.h"
#include "net/grpc/server.h"
#include "net/http/proxy/proxy_protocol_reader.h"
#include "net/http/resource_usage.h"
#include "net/http/transport/transport.h"

namespace cc::grpc {

class ConnectionManager;

class Connection final : public Peer, private Http2Session::Handler {
 public:
  Connection(ConnectionManager& manager, http::Socket socket, std::string remote_address);
  ~Connection() override;

  void start();
  const std::string& remote_address() const override { return remote_address_; }
  bool send(std::string message) override;
  void close() override { drain(); }
  void log_l7_proxy_detected(std::string_view evidence) override;

  void drain();  // Sends GOAWAY, and closes once the running calls have finished.
  void abort();  // Closes the socket immediately, and cancels the running calls.
  // Called by the manager's periodic sweep to enforce timeouts and replenish the session's frame credit.
  void check_timeouts(SteadyTime now, std::int32_t frame_budget_refill);
  std::list<Connection>::iterator list_position;  // This connection's position in the manager's list.
  bool has_bidi_stream() const { return bidi_stream_id_ != 0; }
  bool has_active_calls() const { return !active_calls_.empty(); }
  SteadyTime last_activity_at() const { return last_activity_at_; }

 private:
  enum class Phase : std::uint8_t { proxy_header, handshake, open, lingering, closed };

  struct ActiveCall {  // A unary call that the service is handling.
    std::int32_t stream_id = 0;
    http::MemoryReservation request_memory;
    asio::cancellation_signal cancel_signal;
  };
  // A stream, with memory reservations for its received and unsent data.
  struct CallStream final : Stream {
    using Stream::Stream;
    const std::string* path = nullptr;  // Null if the method is unknown.
    bool is_streaming = false, admitted = false;
    MessageReader reader;
    http::MemoryReservation receive_memory, send_memory;
    SteadyTime message_started_at = SteadyTime::max();  // max() unless a message is being received.
  };
  // Completion handlers for the socket and for calls. Small, since each idle client has one.
  struct SocketReadyHandler {
    void operator()(const boost::system::error_code& error) const { connection->on_socket_ready(is_write, !error); }
    Connection* connection;
    bool is_write;
  };
  struct CompletionHandler {
    using cancellation_slot_type = asio::cancellation_slot;
    cancellation_slot_type get_cancellation_slot() const noexcept { return active_call->cancel_signal.slot(); }
    void operator()(const std::exception_ptr& exception, Result<std::string> response) const;
    Connection* connection;
    std::list<ActiveCall>::iterator active_call;
  };

  void wait_for_socket(http::Transport::Status status);
  void on_socket_ready(bool is_write, bool ok);
  void destroy_if_done();  // May delete `this`.
  void process_io();
  bool receive_proxy_header();
  bool run_handshake();
  void receive();
  bool process_input(std::string_view bytes);
  void discard_input();
  void flush();
  bool write_unsent();
  void start_lingering();
  void record_write_progress(std::size_t bytes_written);
  void cancel_calls();
  void check_frame_timeouts(SteadyTime now);
  void check_call_timeouts(SteadyTime now);

  std::unique_ptr<Stream> make_stream(std::int32_t id) override;
  void on_request(Stream& stream, const RequestHead& head) override;
  void on_data(Stream& stream, std::string_view data) override;
  void on_end_stream(Stream& stream) override;
  void on_reset(Stream& stream) override;

  void on_message_complete(CallStream& call);
  bool reserve_memory(CallStream& call);
  void dispatch(CallStream& call);
  void respond(CallStream& call, std::string message);
  void reject(Stream& stream, StatusCode status, std::string_view message);

  ConnectionManager& manager_;
  http::Transport transport_;
  Http2Session http2_;
  std::string remote_address_;
  std::string pending_input_;  // The start of an incomplete frame.
  std::string unsent_output_;  // Bytes that the socket has not accepted yet.
  http::MemoryReservation pending_reservation_, unsent_reservation_;
  std::unique_ptr<Service> service_;
  std::unique_ptr<http::ProxyHeaderReader> proxy_header_reader_;
  std::list<ActiveCall> active_calls_;
  const SteadyTime connected_at_;
  SteadyTime last_activity_at_;                         // When the client last sent something.
  SteadyTime write_blocked_since_ = SteadyTime::max();  // max() unless output is waiting for the client.
  std::uint32_t bytes_since_blocked_ = 0;               // Bytes written since write_blocked_since_.
  std::int32_t bidi_stream_id_ = 0;                     // 0 if no bidirectional stream is open.
  Phase phase_ = Phase::open;
  bool from_trusted_proxy_;
  bool read_pending_ = false, write_pending_ = false;  // An asynchronous wait on the socket is outstanding.
  // Guards against reentrancy. While it is set, a caller up the stack will run flush() and destroy_if_done().
  bool processing_ = false;
  bool draining_ = false, ping_sent_ = false;
};

}  // namespace cc::grpc
