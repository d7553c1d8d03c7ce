#include "store/consensus/transport/peer_connection.h"

#include <algorithm>
#include <utility>

#include <boost/asio/redirect_error.hpp>

#include "store/consensus/transport/errors.h"

namespace cc::consensus {
namespace {

constexpr std::size_t kMaxWriteBytes = 256u << 10;
constexpr std::chrono::seconds kCloseTimeout{2};  // time for the other node to read the reason
constexpr int kProgressReportsPerTimeout = 8;
constexpr int kKeepalivesPerTimeout = 3;  // Less frequent than pings, whose pongs are usually enough.

}  // namespace

PeerConnection::PeerConnection(asio::io_context& io, std::unique_ptr<SecureChannel> channel, Hello sent_hello,
                               Delegate& delegate, SendQueues& queues, std::shared_ptr<SendQueues::SendQueue> queue,
                               std::chrono::milliseconds connection_timeout, SynchronizedClock* clock)
    : channel_(std::move(channel)),
      sent_hello_(encode(sent_hello)),
      delegate_(delegate),
      queues_(queues),
      queue_(std::move(queue)),
      connection_timeout_(connection_timeout),
      clock_(clock),
      send_signal_(io, SteadyTime::max()) {}

// --- receiving ---

Task<> PeerConnection::run_receive_loop(std::shared_ptr<PeerConnection> self) {
  Result<> result = self->process_input();  // what has come with the hello
  while (result && self->channel_->node_socket().is_open()) {
    result = co_await self->channel_->fill_read_buffer();
    if (result) result = self->process_input();
  }
  if (!result) self->close(result.error());
  self->close();
}

Result<> PeerConnection::process_input() {
  while (channel_->node_socket().is_open()) {
    TRY(auto record, channel_->pop_record());
    if (!record) break;
    partial_message_since_.reset();
    TRYV(handle_record(*std::move(record)));
  }
  if (!rejecting_ && !closed_) report_partial_message();
  return {};
}

// On a slow link, heartbeats and pings can queue behind a long message for minutes. Its bytes count as a sign of life
// instead.
void PeerConnection::report_partial_message() {
  const SteadyTime now = last_contact();
  if (!queue_ && control_buffer_.empty() && now - last_control_sent_at_ >= connection_timeout_ / kKeepalivesPerTimeout)
    enqueue_record(RecordType::pong, {});
  if (!channel_->has_partial_message()) return;
  if (!partial_message_since_) partial_message_since_ = now;
  if (now - *partial_message_since_ < connection_timeout_ / kProgressReportsPerTimeout) return;
  partial_message_since_ = now;
  delegate_.on_partial_message(*this);
}

Result<> PeerConnection::handle_record(Record record) {
  // While rejecting, it keeps reading, so that the other node can read the reason. That node may have a reason, too.
  if (closed_ || (rejecting_ && record.type != RecordType::rejection)) return {};
  switch (record.type) {
    case RecordType::message:
      delegate_.on_message(*this, std::move(record.content));
      return {};
    case RecordType::hello: {
      TRY(Hello hello, decode_hello(record.content));
      if (hello.node_info.node_id != peer_id() || hello.incarnation_id != this->peer_hello().incarnation_id)
        return fail(errors::PeerIdentityChanged{});
      hello.node_info.observer_only = this->peer_hello().node_info.observer_only;
      // The owner repeats requests after a new hello. That is not needed if only addresses of other nodes are new.
      channel_->peer_hello().peer_ips = hello.peer_ips;
      if (encode(hello) == encode(this->peer_hello())) return {};
      channel_->peer_hello() = std::move(hello);
      if (auto accepted = delegate_.on_hello_changed(*this); !accepted) reject(accepted.error());
      return {};
    }
    case RecordType::rejection: {
      TRY(const Error error, decode_error(record.content));
      was_rejected_ = true;
      delegate_.on_rejected(*this, error);
      if (rejecting_) return {};
      return fail(error);
    }
    case RecordType::ping:
      if (control_buffer_.size() >= kMaxWriteBytes) return {};  // the other node does not read
      enqueue_record(RecordType::pong, clock_ == nullptr ? std::string() : clock_->make_pong(record.content));
      return {};
    case RecordType::pong:
      if (clock_ != nullptr) clock_->on_pong(peer_id(), record.content);
      return {};
    default:
      if (is_unknown_record_type(record.type)) return {};
      return fail(errors::PeerSentUnexpectedData{});
  }
}

// --- sending ---

Task<> PeerConnection::run_send_loop(std::shared_ptr<PeerConnection> self) {
  std::vector<std::string> messages;
  while (!self->closed_) {
    const bool last = self->rejecting_;
    if (self->queue_ && !last) self->queues_.drain(*self->queue_, messages);
    if (self->control_buffer_.empty() && messages.empty()) {
      boost::system::error_code ignored;
      co_await self->send_signal_.async_wait(asio::redirect_error(asio::use_awaitable, ignored));
      continue;
    }
    if (auto sent = co_await self->send(messages); !sent) {
      self->close(sent.error());
      co_return;
    }
    if (last) {
      self->channel_->node_socket().shutdown_send(kCloseTimeout);
      co_return;
    }
  }
}

Task<Result<>> PeerConnection::send(std::vector<std::string>& messages) {
  send_buffer_ += std::exchange(control_buffer_, {});
  for (std::string& message : messages) {
    append_record_header(RecordType::message, message.size(), send_buffer_);
    for (std::string_view rest = message; !rest.empty();) {
      const std::string_view part = rest.substr(0, kMaxWriteBytes);
      send_buffer_ += part;
      rest.remove_prefix(part.size());
      if (send_buffer_.size() >= kMaxWriteBytes) CO_TRYV(co_await flush_send_buffer());
    }
    send_buffer_totals_.add(message.size());
    std::string().swap(message);
  }
  messages.clear();
  co_return co_await flush_send_buffer();
}

Task<Result<>> PeerConnection::flush_send_buffer() {
  auto written = co_await channel_->node_socket().write(send_buffer_);
  send_buffer_.clear();
  if (queue_) queues_.mark_sent(*queue_, std::exchange(send_buffer_totals_, {}));
  co_return written;
}

void PeerConnection::enqueue_record(RecordType type, std::string_view content) {
  append_record(type, content, control_buffer_);
  last_control_sent_at_ = steady_now();
  wake_sender();
}

void PeerConnection::wake_sender() {
  send_signal_.cancel();
}

void PeerConnection::send_hello(const Hello& hello) {
  std::string text = encode(hello);
  if (text == sent_hello_ || rejecting_ || closed_) return;
  sent_hello_ = std::move(text);
  enqueue_record(RecordType::hello, sent_hello_);
}

void PeerConnection::ping() {
  if (!control_buffer_.empty() || rejecting_ || closed_) return;
  enqueue_record(RecordType::ping, clock_ == nullptr ? std::string() : clock_->make_ping());
}

void PeerConnection::reject(const Error& error) {
  if (rejecting_ || closed_) return;
  enqueue_record(RecordType::rejection, encode(error));
  rejecting_ = was_rejected_ = true;
  if (close_reason_.empty()) close_reason_ = error.message;
}

void PeerConnection::close(const Error& error) {
  if (close_reason_.empty()) close_reason_ = error.message;
  close();
}

void PeerConnection::close() {
  closed_ = true;
  channel_->node_socket().close();
  wake_sender();
}

void PeerConnection::close_if_idle(std::chrono::milliseconds timeout, SteadyTime now) {
  const bool silent = now - last_contact() >= timeout;
  if (silent && was_idle_at_last_check_) close(errors::PeerSilent{});
  was_idle_at_last_check_ = silent;
}

}  // namespace cc::consensus
