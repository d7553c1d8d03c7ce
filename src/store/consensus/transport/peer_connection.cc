#include "store/consensus/transport/peer_connection.h"

#include <algorithm>
#include <utility>

#include <boost/asio/redirect_error.hpp>

#include "store/consensus/transport/errors.h"

namespace cc::consensus {
namespace {

constexpr std::size_t kOneWrite = 256u << 10;
constexpr std::chrono::seconds kCloseTimeout{2};  // time for the other node to read the reason
// Parts of the timeout.
constexpr int kReceivingInterval = 8;
constexpr int kSignOfLifeInterval = 3;  // longer than that of pings, whose answers are usually enough

}  // namespace

PeerConnection::PeerConnection(asio::io_context& io, std::unique_ptr<SecureChannel> channel, Hello said, Owner& owner,
                               SendQueues& queues, std::shared_ptr<SendQueues::SendQueue> queue,
                               std::chrono::milliseconds timeout, GroupClock* clock)
    : channel_(std::move(channel)),
      said_(encode(said)),
      owner_(owner),
      queues_(queues),
      queue_(std::move(queue)),
      timeout_(timeout),
      clock_(clock),
      something_to_say_(io, Mono::max()) {}

// --- receiving ---

Task<> PeerConnection::run_receive(std::shared_ptr<PeerConnection> self) {
  Result<> going_on = self->take_arrived();  // what has come with the hello
  while (going_on && self->channel_->node_socket().is_open()) {
    going_on = co_await self->channel_->receive();
    if (going_on) going_on = self->take_arrived();
  }
  if (!going_on) self->end(going_on.error());
  self->end();
}

Result<> PeerConnection::take_arrived() {
  while (channel_->node_socket().is_open()) {
    TRY(auto record, channel_->received());
    if (!record) break;
    within_message_.reset();
    TRYV(take(*std::move(record)));
  }
  if (!refusing_ && !ended_) report_arrival();
  return {};
}

// On a thin link, heartbeats and pings wait behind a long message for minutes. Its bytes take their place.
void PeerConnection::report_arrival() {
  const Mono now = heard();
  if (!queue_ && to_say_.empty() && now - said_at_ >= timeout_ / kSignOfLifeInterval) say(RecordType::pong, {});
  if (!channel_->is_within_message()) return;
  if (!within_message_) within_message_ = now;
  if (now - *within_message_ < timeout_ / kReceivingInterval) return;
  within_message_ = now;
  owner_.receiving(*this);
}

Result<> PeerConnection::take(Record record) {
  if (refusing_ || ended_) return {};  // keeps reading, so that the other node can read the reason
  switch (record.type) {
    case RecordType::message:
      owner_.received(*this, std::move(record.content));
      return {};
    case RecordType::hello: {
      TRY(Hello other, decode_hello(record.content));
      if (other.info.node != node() || other.instance != this->other().instance)
        return fail(errors::PeerIdentityChanged{});
      other.info.observer_only = this->other().info.observer_only;
      // The owner repeats requests after a new hello. That is not needed if only addresses of other nodes are new.
      channel_->other().addresses = other.addresses;
      if (encode(other) == encode(this->other())) return {};
      channel_->other() = std::move(other);
      if (auto fine = owner_.hello_changed(*this); !fine) refuse(fine.error());
      return {};
    }
    case RecordType::refusal: {
      TRY(const Error why, decode_error(record.content));
      was_refused_ = true;
      owner_.refused(*this, why);
      return fail(why);
    }
    case RecordType::ping:
      if (to_say_.size() >= kOneWrite) return {};  // the other node does not read
      say(RecordType::pong, clock_ == nullptr ? std::string() : clock_->pong(record.content));
      return {};
    case RecordType::pong:
      if (clock_ != nullptr) clock_->pong_received(node(), record.content);
      return {};
    default:
      if (is_of_later_release(record.type)) return {};
      return fail(errors::PeerSentUnexpectedData{});
  }
}

// --- sending ---

Task<> PeerConnection::run_send(std::shared_ptr<PeerConnection> self) {
  std::vector<std::string> messages;
  while (!self->ended_) {
    const bool last = self->refusing_;
    if (self->queue_ && !last) self->queues_.take(*self->queue_, messages);
    if (self->to_say_.empty() && messages.empty()) {
      boost::system::error_code ignored;
      co_await self->something_to_say_.async_wait(asio::redirect_error(asio::use_awaitable, ignored));
      continue;
    }
    if (auto sent = co_await self->send(messages); !sent) {
      self->end(sent.error());
      co_return;
    }
    if (last) {
      self->channel_->node_socket().finish(kCloseTimeout);
      co_return;
    }
  }
}

Task<Result<>> PeerConnection::send(std::vector<std::string>& messages) {
  unsent_ += std::exchange(to_say_, {});
  for (std::string& message : messages) {
    append_record_header(RecordType::message, message.size(), unsent_);
    for (std::string_view rest = message; !rest.empty();) {
      const std::string_view part = rest.substr(0, kOneWrite);
      unsent_ += part;
      rest.remove_prefix(part.size());
      if (unsent_.size() >= kOneWrite) CO_TRYV(co_await write());
    }
    unsent_load_.add(message.size());
    std::string().swap(message);
  }
  messages.clear();
  co_return co_await write();
}

Task<Result<>> PeerConnection::write() {
  auto written = co_await channel_->node_socket().write(unsent_);
  unsent_.clear();
  if (queue_) queues_.sent(*queue_, std::exchange(unsent_load_, {}));
  co_return written;
}

void PeerConnection::say(RecordType type, std::string_view content) {
  append_record(type, content, to_say_);
  said_at_ = mono_now();
  wake();
}

void PeerConnection::wake() {
  something_to_say_.cancel();
}

void PeerConnection::send_hello(const Hello& self) {
  std::string text = encode(self);
  if (text == said_ || refusing_ || ended_) return;
  said_ = std::move(text);
  say(RecordType::hello, said_);
}

void PeerConnection::ping() {
  if (!to_say_.empty() || refusing_ || ended_) return;
  say(RecordType::ping, clock_ == nullptr ? std::string() : clock_->ping());
}

void PeerConnection::refuse(const Error& why) {
  if (refusing_ || ended_) return;
  say(RecordType::refusal, encode(why));
  refusing_ = was_refused_ = true;
  if (why_.empty()) why_ = why.message;
}

void PeerConnection::end(const Error& why) {
  if (why_.empty()) why_ = why.message;
  end();
}

void PeerConnection::end() {
  ended_ = true;
  channel_->node_socket().close();
  wake();
}

void PeerConnection::end_if_silent_for(std::chrono::milliseconds longest, Mono now) {
  const bool silent = now - heard() >= longest;
  if (silent && silent_) end(errors::PeerSilent{});
  silent_ = silent;
}

}  // namespace cc::consensus
