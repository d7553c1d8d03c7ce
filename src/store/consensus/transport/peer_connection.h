// One authenticated connection for messages. Only the dialer sends messages; both sides send control records, such as
// hellos. Network thread only.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>

#include <boost/asio/steady_timer.hpp>

#include "base/async/task.h"
#include "store/consensus/synchronized_clock.h"
#include "store/consensus/transport/secure_channel.h"
#include "store/consensus/transport/send_queues.h"

namespace cc::consensus {

class PeerConnection {
 public:
  class Delegate {
   public:
    virtual void on_message(PeerConnection& connection, std::string message) = 0;
    virtual void on_partial_message(PeerConnection& connection) = 0;  // as Network::Receiver::on_partial_message()
    // Called when the peer's hello has changed. A returned error is sent to the peer, and closes the connection.
    virtual Result<> on_hello_changed(PeerConnection& connection) = 0;
    // The other node closes the connection, with this reason.
    virtual void on_rejected(PeerConnection& connection, const Error& error) = 0;

   protected:
    ~Delegate() = default;
  };

  // `queue` is null on the accepting side. For `connection_timeout` and `clock`, see NetworkOptions. The references
  // must outlive the connection.
  PeerConnection(asio::io_context& io, std::unique_ptr<SecureChannel> channel, Hello sent_hello, Delegate& delegate,
                 SendQueues& queues, std::shared_ptr<SendQueues::SendQueue> queue,
                 std::chrono::milliseconds connection_timeout, SynchronizedClock* clock);

  // The caller must run both loops concurrently. They end when the connection does.
  static Task<> run_receive_loop(std::shared_ptr<PeerConnection> self);
  static Task<> run_send_loop(std::shared_ptr<PeerConnection> self);

  void wake_sender();                   // Call after queuing messages.
  void send_hello(const Hello& hello);  // Does nothing if the hello is unchanged.
  void ping();
  void reject(const Error& error);  // sends the reason, then closes
  void close();                     // nothing is received afterwards
  // Closes the connection if two consecutive calls find it silent for `timeout`. One is not enough, because after a
  // pause of this process, data may have arrived but not been read.
  void close_if_idle(std::chrono::milliseconds timeout, SteadyTime now);

  const Hello& peer_hello() { return channel_->peer_hello(); }
  NodeId peer_id() { return peer_hello().node_info.node_id; }
  std::optional<asio::ip::address> peer_ip() { return channel_->node_socket().peer_ip(); }
  SteadyTime last_contact() const { return channel_->last_contact(); }
  bool is_closed() const { return closed_; }
  bool was_rejected() const { return was_rejected_; }                // by either side
  const std::string& close_reason() const { return close_reason_; }  // A clause for log messages.

 private:
  Result<> process_input();
  Result<> handle_record(Record record);
  void report_partial_message();
  Task<Result<>> send(std::vector<std::string>& messages);
  Task<Result<>> flush_send_buffer();
  void enqueue_record(RecordType type, std::string_view content);
  void close(const Error& error);

  std::unique_ptr<SecureChannel> channel_;
  std::string sent_hello_;
  Delegate& delegate_;
  SendQueues& queues_;
  const std::shared_ptr<SendQueues::SendQueue> queue_;
  const std::chrono::milliseconds connection_timeout_;
  SynchronizedClock* const clock_;
  asio::steady_timer send_signal_;                // cancelled when there is data to send
  std::string control_buffer_;                    // records that are sent before the next message
  std::string send_buffer_;                       // data being sent
  SendQueues::MessageTotals send_buffer_totals_;  // the messages of the queue that end in send_buffer_
  SteadyTime last_control_sent_at_ = steady_now();
  // When the incomplete message started to arrive, or was last reported.
  std::optional<SteadyTime> partial_message_since_;
  std::string close_reason_;
  bool was_idle_at_last_check_ = false;
  bool rejecting_ = false, was_rejected_ = false, closed_ = false;
};

}  // namespace cc::consensus
