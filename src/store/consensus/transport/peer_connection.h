// One authenticated connection for messages. The dialer sends messages; both sides send records about the connection
// itself. Network thread only.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>

#include <boost/asio/steady_timer.hpp>

#include "base/async/task.h"
#include "store/consensus/group_clock.h"
#include "store/consensus/transport/secure_channel.h"
#include "store/consensus/transport/send_queues.h"

namespace cc::consensus {

class PeerConnection {
 public:
  class Owner {
   public:
    virtual void received(PeerConnection& connection, std::string message) = 0;
    virtual void receiving(PeerConnection& connection) = 0;  // as Network::Receiver::receiving()
    // The other node has sent a new hello. After an error the connection is closed, and the node gets the error.
    virtual Result<> hello_changed(PeerConnection& connection) = 0;
    // The other node closes the connection, with this reason.
    virtual void refused(PeerConnection& connection, const Error& why) = 0;

   protected:
    ~Owner() = default;
  };

  // `queue` is null for an acceptor. `said`: the hello that this node has sent. `timeout`, `clock`: see NetworkOptions.
  PeerConnection(asio::io_context& io, std::unique_ptr<SecureChannel> channel, Hello said, Owner& owner,
                 SendQueues& queues, std::shared_ptr<SendQueues::SendQueue> queue, std::chrono::milliseconds timeout,
                 GroupClock* clock);

  // Both run concurrently until the connection ends.
  static Task<> run_receive(std::shared_ptr<PeerConnection> self);
  static Task<> run_send(std::shared_ptr<PeerConnection> self);

  void wake();                         // the queue is not empty any more
  void send_hello(const Hello& self);  // only if it has changed
  void ping();
  void refuse(const Error& why);  // sends the reason, then closes
  void end();                     // nothing is received afterwards
  // Requires two checks in a row: after a pause of this process, data that has arrived is not read yet.
  void end_if_silent_for(std::chrono::milliseconds longest, Mono now);

  const Hello& other() { return channel_->other(); }
  NodeId node() { return other().info.node; }
  std::optional<asio::ip::address> peer_address() { return channel_->node_socket().peer_address(); }
  Mono heard() const { return channel_->heard(); }
  bool ended() const { return ended_; }
  bool was_refused() const { return was_refused_; }  // by either side
  const std::string& why() const { return why_; }    // why it ended, as half a sentence

 private:
  Result<> take_arrived();
  Result<> take(Record record);
  void report_arrival();
  Task<Result<>> send(std::vector<std::string>& messages);
  Task<Result<>> write();
  void say(RecordType type, std::string_view content);
  void end(const Error& why);

  std::unique_ptr<SecureChannel> channel_;
  std::string said_;
  Owner& owner_;
  SendQueues& queues_;
  const std::shared_ptr<SendQueues::SendQueue> queue_;
  const std::chrono::milliseconds timeout_;
  GroupClock* const clock_;
  asio::steady_timer something_to_say_;  // cancelled when there is data to send
  std::string to_say_;                   // records that are sent before the next message
  std::string unsent_;                   // data being sent
  SendQueues::Load unsent_load_;         // the messages of the queue that end in unsent_
  Mono said_at_ = mono_now();            // the last record about the connection
  std::optional<Mono> within_message_;   // since the incomplete message began to arrive, or was last reported
  std::string why_;
  bool silent_ = false;
  bool refusing_ = false, was_refused_ = false, ended_ = false;
};

}  // namespace cc::consensus
