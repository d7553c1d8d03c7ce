#include "store/consensus/transport/secure_channel.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/crypto/crypto.h"
#include "store/consensus/transport/errors.h"

namespace cc::consensus {
namespace {

using Channel = Result<std::unique_ptr<SecureChannel>>;

constexpr std::size_t kBuffer = 16u << 10;  // one read returns at most one TLS record

// Time for the other side to read why the handshake failed.
constexpr std::chrono::milliseconds kShortCloseTimeout{500};

constexpr std::size_t kProof = 32;
constexpr std::string_view kUnitOfObservers = "observer";

Error secret_mismatch() {
  return errors::PeerRejectsSecret{};
}

Error unproven() {
  return errors::PeerAuthenticationFailed{};
}

}  // namespace

SecureChannel::SecureChannel(std::unique_ptr<NodeSocket> node_socket, std::string proof)
    : node_socket_(std::move(node_socket)),
      proof_(std::move(proof)),
      heard_(Mono::clock::now()),
      buffer_(std::make_unique_for_overwrite<char[]>(kBuffer)) {}

// --- dialer ---

Task<Channel> SecureChannel::dial(std::unique_ptr<NodeSocket> node_socket, std::string secret, Purpose purpose,
                                  Hello self) {
  CO_TRYV(co_await node_socket->handshake(Side::dialer, purpose));
  const std::string expected = node_socket->proof_of_secret(secret, Side::acceptor);
  std::string proof = node_socket->proof_of_secret(secret, Side::dialer);
  std::unique_ptr<SecureChannel> channel(new SecureChannel(std::move(node_socket), std::move(proof)));
  CO_TRYV(co_await channel->answer(self));
  std::string proven;
  auto heard = co_await channel->node_socket_->read(proven, kProof);
  if (!heard && heard.error().code != Code::unavailable) co_return std::unexpected(std::move(heard).error());
  if (!heard || !equal_in_constant_time(proven, expected)) co_return fail(secret_mismatch());
  CO_TRYV(co_await channel->take_hello());
  co_return channel;
}

// --- acceptor ---

Task<Channel> SecureChannel::accept(std::unique_ptr<NodeSocket> node_socket, std::string secret,
                                    std::string previous_secret) {
  CO_TRY(const bool tls, co_await node_socket->is_tls());
  if (!tls) co_return fail(errors::PeerIsNoNode{});
  if (auto shaken = co_await node_socket->handshake(Side::acceptor); !shaken) {
    const Code code = shaken.error().code;
    if (code == Code::permission_denied || code == Code::invalid_argument)
      co_await node_socket->linger(kShortCloseTimeout);
    co_return std::unexpected(std::move(shaken).error());
  }
  std::string proof;
  CO_TRYV(co_await node_socket->read(proof, kProof));
  const auto proves = [&](const std::string& one) {
    return !one.empty() && equal_in_constant_time(proof, node_socket->proof_of_secret(one, Side::dialer));
  };
  if (proves(previous_secret)) secret = std::move(previous_secret);  // the dialer expects a proof of its own secret
  if (!proves(secret)) co_return fail(unproven());
  proof = node_socket->proof_of_secret(secret, Side::acceptor);
  std::unique_ptr<SecureChannel> channel(new SecureChannel(std::move(node_socket), std::move(proof)));
  CO_TRYV(co_await channel->take_hello());
  co_return channel;
}

// --- both ---

Task<Result<>> SecureChannel::answer(const Hello& self) {
  std::string out = std::exchange(proof_, {});
  append_record(RecordType::hello, encode(self), out);
  co_return co_await node_socket_->write(out);
}

Task<Result<>> SecureChannel::take_hello() {
  CO_TRY(const Record first, co_await next());
  if (first.type != RecordType::hello) co_return fail(errors::PeerSentNoHello{});
  CO_TRY(other_, decode_hello(first.content));
  if (const auto certificate = node_socket_->peer_certificate()) {
    const std::string& node = other_.info.node.text();
    if (!certificate->has_name(node)) co_return fail(errors::PeerCertificateOfOtherNode{.node = node});
    if (std::ranges::count(certificate->units, kUnitOfObservers) > 0) other_.info.observer_only = true;
  }
  co_return Result<>{};
}

Task<Result<Record>> SecureChannel::next() {
  for (;;) {
    CO_TRY(auto record, received());
    if (record && !is_of_later_release(record->type)) co_return *std::move(record);
    if (!record) CO_TRYV(co_await receive());
  }
}

Task<Result<>> SecureChannel::say(RecordType type, std::string_view content) {
  CHECK(content.size() <= kLargestControl, content.size());
  std::string record;
  append_record(type, content, record);
  co_return co_await node_socket_->write(record);
}

Task<Result<>> SecureChannel::receive() {
  CO_TRY(const std::size_t got, co_await node_socket_->read_some(buffer_.get(), kBuffer));
  records_.input().append(buffer_.get(), got);
  heard_ = Mono::clock::now();
  co_return Result<>{};
}

}  // namespace cc::consensus
