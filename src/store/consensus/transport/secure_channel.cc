#include "store/consensus/transport/secure_channel.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/crypto/crypto.h"
#include "store/consensus/transport/errors.h"

namespace cc::consensus {
namespace {

using ChannelResult = Result<std::unique_ptr<SecureChannel>>;

constexpr std::size_t kReadBufferBytes = 16u << 10;  // one read returns at most one TLS record

// Time for the other side to read why the handshake failed.
constexpr std::chrono::milliseconds kShortCloseTimeout{500};

constexpr std::size_t kProofBytes = 32;
constexpr std::string_view kObserverOrgUnit = "observer";

Error secret_mismatch_error() {
  return errors::PeerRejectsSecret{};
}

Error authentication_error() {
  return errors::PeerAuthenticationFailed{};
}

}  // namespace

SecureChannel::SecureChannel(std::unique_ptr<NodeSocket> node_socket, std::string proof)
    : node_socket_(std::move(node_socket)),
      auth_proof_(std::move(proof)),
      last_contact_(SteadyTime::clock::now()),
      buffer_(std::make_unique_for_overwrite<char[]>(kReadBufferBytes)) {}

// --- dialer ---

Task<ChannelResult> SecureChannel::dial(std::unique_ptr<NodeSocket> node_socket, std::string secret,
                                        ConnectionPurpose purpose, Hello hello) {
  CO_TRYV(co_await node_socket->handshake(ConnectionSide::dialer, purpose));
  const std::string expected = node_socket->compute_auth_proof(secret, ConnectionSide::acceptor);
  std::string proof = node_socket->compute_auth_proof(secret, ConnectionSide::dialer);
  std::unique_ptr<SecureChannel> channel(new SecureChannel(std::move(node_socket), std::move(proof)));
  CO_TRYV(co_await channel->send_hello(hello));
  std::string peer_proof;
  auto read = co_await channel->node_socket_->read_exactly(peer_proof, kProofBytes);
  if (!read && read.error().code != Code::unavailable) co_return std::unexpected(std::move(read).error());
  if (!read || !constant_time_equals(peer_proof, expected)) co_return fail(secret_mismatch_error());
  CO_TRYV(co_await channel->read_hello());
  co_return channel;
}

// --- acceptor ---

Task<ChannelResult> SecureChannel::accept(std::unique_ptr<NodeSocket> node_socket, std::string secret,
                                          std::string previous_secret) {
  CO_TRY(const bool tls, co_await node_socket->detect_tls());
  if (!tls) co_return fail(errors::PeerIsNoNode{});
  if (auto handshake = co_await node_socket->handshake(ConnectionSide::acceptor); !handshake) {
    const Code code = handshake.error().code;
    if (code == Code::permission_denied || code == Code::invalid_argument)
      co_await node_socket->shutdown_and_drain(kShortCloseTimeout);
    co_return std::unexpected(std::move(handshake).error());
  }
  std::string proof;
  CO_TRYV(co_await node_socket->read_exactly(proof, kProofBytes));
  const auto proves = [&](const std::string& candidate) {
    return !candidate.empty() &&
           constant_time_equals(proof, node_socket->compute_auth_proof(candidate, ConnectionSide::dialer));
  };
  if (proves(previous_secret)) secret = std::move(previous_secret);  // the dialer expects a proof of its own secret
  if (!proves(secret)) co_return fail(authentication_error());
  proof = node_socket->compute_auth_proof(secret, ConnectionSide::acceptor);
  std::unique_ptr<SecureChannel> channel(new SecureChannel(std::move(node_socket), std::move(proof)));
  CO_TRYV(co_await channel->read_hello());
  co_return channel;
}

// --- both ---

Task<Result<>> SecureChannel::send_hello(const Hello& hello) {
  std::string out = std::exchange(auth_proof_, {});
  append_record(RecordType::hello, encode(hello), out);
  co_return co_await node_socket_->write(out);
}

Task<Result<>> SecureChannel::read_hello() {
  CO_TRY(const Record first, co_await read_record());
  if (first.type != RecordType::hello) co_return fail(errors::PeerSentNoHello{});
  CO_TRY(peer_hello_, decode_hello(first.content));
  if (const auto certificate = node_socket_->peer_certificate()) {
    const std::string& node = peer_hello_.node_info.node_id.text();
    if (!certificate->has_subject_name(node)) co_return fail(errors::PeerCertificateOfOtherNode{.node = node});
    if (std::ranges::count(certificate->organizational_units, kObserverOrgUnit) > 0)
      peer_hello_.node_info.observer_only = true;
  }
  co_return Result<>{};
}

Task<Result<Record>> SecureChannel::read_record() {
  for (;;) {
    CO_TRY(auto record, pop_record());
    if (record && !is_unknown_record_type(record->type)) co_return *std::move(record);
    if (!record) CO_TRYV(co_await fill_read_buffer());
  }
}

Task<Result<>> SecureChannel::write_record(RecordType type, std::string_view content) {
  CHECK(content.size() <= kMaxControlRecordBytes, content.size());
  std::string record;
  append_record(type, content, record);
  co_return co_await node_socket_->write(record);
}

Task<Result<>> SecureChannel::fill_read_buffer() {
  CO_TRY(const std::size_t bytes_read, co_await node_socket_->read_some(buffer_.get(), kReadBufferBytes));
  record_reader_.input_buffer().append(buffer_.get(), bytes_read);
  last_contact_ = SteadyTime::clock::now();
  co_return Result<>{};
}

}  // namespace cc::consensus
