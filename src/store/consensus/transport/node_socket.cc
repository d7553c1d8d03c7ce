#include "store/consensus/transport/node_socket.h"

#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <utility>

#include <boost/asio/redirect_error.hpp>
#include <boost/asio/ssl/error.hpp>

#include "store/consensus/transport/errors.h"

namespace cc::consensus {
namespace {

using boost::system::error_code;
namespace ssl = asio::ssl;

// TCP sends a lost packet again after 200 ms at the earliest.
constexpr std::chrono::milliseconds kShortestTcpTimeout{400};
// TCP_USER_TIMEOUT is so many times the timeout, and at least a minute.
constexpr int kKernelTimeoutFactor = 30;
constexpr std::chrono::milliseconds kShortestKernelTimeout{60'000};

// The beginning of `tcp_info` of the kernel. The C library lacks the later members, and its header conflicts with that
// of the kernel.
struct KernelTcpInfo {
  std::array<std::uint32_t, 6> unused_0;
  std::uint32_t unacked;  // packets
  std::array<std::uint32_t, 10> unused_28;
  std::uint32_t rtt;  // microseconds
  std::array<std::uint32_t, 12> unused_72;
  std::uint64_t bytes_acked, bytes_received;
  std::array<std::uint32_t, 2> unused_136;
  std::uint32_t notsent_bytes;
  std::array<std::uint32_t, 11> unused_148;
  std::uint32_t delivered;  // packets, also those behind a lost one
};
static_assert(offsetof(KernelTcpInfo, unacked) == offsetof(tcp_info, tcpi_unacked) &&
              offsetof(KernelTcpInfo, rtt) == offsetof(tcp_info, tcpi_rtt) &&
              offsetof(KernelTcpInfo, bytes_acked) == 120 && offsetof(KernelTcpInfo, delivered) == 192);

auto into(error_code& error) {
  return asio::redirect_error(asio::use_awaitable, error);
}

// Whether the error is a TLS alert from the other side.
bool is_alert(const error_code& error) {
  return ERR_GET_REASON(static_cast<unsigned long>(error.value())) >= SSL_AD_REASON_OFFSET;
}

// The other side does not trust this node's certificate, or requires one.
bool is_refused_certificate(const error_code& error) {
  if (error.category() != asio::error::get_ssl_category()) return false;
  const int reason = ERR_GET_REASON(static_cast<unsigned long>(error.value()));
  return reason == SSL_R_TLSV13_ALERT_CERTIFICATE_REQUIRED || reason == SSL_R_SSLV3_ALERT_HANDSHAKE_FAILURE ||
         reason == SSL_R_SSLV3_ALERT_BAD_CERTIFICATE || reason == SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED ||
         reason == SSL_R_TLSV1_ALERT_UNKNOWN_CA || reason == SSL_R_TLSV1_ALERT_DECRYPT_ERROR;
}

// This side or the other one has found no common ALPN name.
bool is_other_protocol(const error_code& error) {
  const int reason = ERR_GET_REASON(static_cast<unsigned long>(error.value()));
  return reason == SSL_R_NO_APPLICATION_PROTOCOL || reason == SSL_R_TLSV1_ALERT_NO_APPLICATION_PROTOCOL;
}

Error other_protocol() {
  return errors::PeerProtocolDiffers{};
}

}  // namespace

asio::ip::address without_v4_mapping(const asio::ip::address& address) {
  if (!address.is_v6() || !address.to_v6().is_v4_mapped()) return address;
  return asio::ip::make_address_v4(asio::ip::v4_mapped, address.to_v6());
}

// --- all connections ---

void NodeSockets::check(Mono now) {
  for (NodeSocket* const node_socket : node_sockets_)
    node_socket->check(now);
}

void NodeSockets::close_all() {
  closed_ = true;
  for (NodeSocket* const node_socket : node_sockets_)
    node_socket->close();
}

// --- one connection ---
// Counts an operation while it runs.
class NodeSocket::Operation {
 public:
  explicit Operation(NodeSocket& node_socket) : node_socket_(node_socket) {
    node_socket_.moved_ = Mono::clock::now();
    ++node_socket_.operations_;
  }
  ~Operation() { --node_socket_.operations_; }
  Operation(const Operation&) = delete;
  Operation& operator=(const Operation&) = delete;

 private:
  NodeSocket& node_socket_;
};

NodeSocket::NodeSocket(asio::io_context& io, NodeSockets& all, TlsContextPtr tls)
    : NodeSocket(Socket(io), all, std::move(tls)) {}

NodeSocket::NodeSocket(Socket socket, NodeSockets& all, TlsContextPtr tls)
    : socket_(std::move(socket)),
      context_(std::move(tls)),
      tls_(socket_, *context_),
      all_(all),
      place_(all.node_sockets_.insert(all.node_sockets_.end(), this)) {
  if (all_.closed_) close();
}

NodeSocket::~NodeSocket() {
  all_.node_sockets_.erase(place_);
}

void NodeSocket::check(Mono now) {
  const bool stuck = is_stuck(now);
  const bool late = limit_ && now >= *limit_;
  const bool stalled = longest_stall_ && operations_ > 0 && now - moved_ >= *longest_stall_;
  if (!stuck && !late && !stalled) return;
  error_code ignored;
  if (stuck) socket_.set_option(Socket::linger(true, 0), ignored);  // the kernel drops the data, and does not try on
  expired_ = true;
  close();
}

// The kernel counts, so a pause of this process makes no connection look stuck.
bool NodeSocket::is_stuck(Mono now) {
  KernelTcpInfo info{};
  socklen_t size = sizeof info;
  if (!tcp_timeout_ || ::getsockopt(socket_.native_handle(), IPPROTO_TCP, TCP_INFO, &info, &size) != 0) return false;
  if (size < offsetof(KernelTcpInfo, unused_136)) return false;  // without the byte counters nothing would seem to move
  const std::uint64_t traffic = info.bytes_acked + info.delivered + info.bytes_received;
  const bool has_moved = std::exchange(traffic_, traffic) != traffic;
  if (has_moved) moved_ = now;  // a write continues only when a third of the kernel's buffer is free
  if (info.unacked == 0 && info.notsent_bytes == 0) {
    waiting_since_.reset();
    return false;
  }
  if (has_moved || !waiting_since_) waiting_since_ = now;
  return now - *waiting_since_ >= *tcp_timeout_ + std::chrono::microseconds(info.rtt);
}

bool NodeSocket::has_input() const {
  error_code ignored;
  return socket_.available(ignored) > 0;
}

void NodeSocket::close() {
  error_code ignored;
  socket_.close(ignored);
}

std::optional<asio::ip::address> NodeSocket::peer_address() const {
  error_code error;
  const asio::ip::address address = socket_.remote_endpoint(error).address();
  if (error) return std::nullopt;
  return without_v4_mapping(address);
}

void NodeSocket::set_tcp_timeout(std::chrono::milliseconds after) {
  error_code ignored;
  socket_.set_option(asio::ip::tcp::no_delay(true), ignored);
  tcp_timeout_ = std::max(after, kShortestTcpTimeout);
  const std::chrono::milliseconds fallback = kKernelTimeoutFactor * after;
  const auto in_ms = static_cast<unsigned>(std::max(fallback, kShortestKernelTimeout).count());
  ::setsockopt(socket_.native_handle(), IPPROTO_TCP, TCP_USER_TIMEOUT, &in_ms, sizeof in_ms);
}

Error NodeSocket::failure(const error_code& error) {
  if (expired_) return errors::PeerTimedOut{};
  if (error.category() == asio::error::get_ssl_category()) {
    if (is_other_protocol(error)) return other_protocol();
    if (!handshake_done_ && !has_certificate(*context_)) {
      return errors::PeerSecretOrCertificatesDiffer{};
    }
    if (handshake_done_ && !is_alert(error)) return errors::PeerDataAltered{};
  }
  if (const long verified = SSL_get_verify_result(tls_.native_handle());
      verified != X509_V_OK && has_certificate(*context_)) {
    return errors::PeerCertificateNotTrusted{.cause = X509_verify_cert_error_string(verified)};
  }
  if (is_refused_certificate(error)) {
    return errors::PeerDistrustsCertificate{.cause = error.message()};
  }
  if (error == asio::error::operation_aborted || error == asio::error::bad_descriptor)
    return errors::PeerConnectionClosedHere{};
  if (error == asio::error::eof || error == ssl::error::stream_truncated) {
    return errors::PeerClosedConnection{};
  }
  return {Code::unavailable, error.message()};
}

Task<Result<>> NodeSocket::connect(asio::ip::tcp::endpoint to) {
  if (all_.closed_) co_return fail(errors::PeerNetworkShuttingDown{});
  const Operation operation(*this);
  error_code error;
  co_await socket_.async_connect(to, into(error));
  if (error) co_return fail(failure(error));
  co_return Result<>{};
}

Task<Result<bool>> NodeSocket::is_tls() {
  constexpr char kHandshakeRecord = 0x16;
  const Operation operation(*this);
  char first = 0;
  error_code error;
  co_await socket_.async_receive(asio::buffer(&first, 1), Socket::message_peek, into(error));
  if (error) co_return fail(failure(error));
  co_return first == kHandshakeRecord;
}

Task<Result<>> NodeSocket::handshake(Side side, Purpose purpose) {
  if (side == Side::dialer) ask_for(purpose, tls_.native_handle());
  const Operation operation(*this);
  error_code error;
  co_await tls_.async_handshake(side == Side::dialer ? ssl::stream_base::client : ssl::stream_base::server,
                                into(error));
  if (error) co_return fail(failure(error));
  handshake_done_ = true;
  const std::optional<Purpose> agreed = agreed_purpose(tls_.native_handle());
  if (!agreed) co_return fail(other_protocol());
  purpose_ = *agreed;
  co_return Result<>{};
}

std::string NodeSocket::proof_of_secret(std::string_view secret, Side side) {
  return consensus::proof_of_secret(tls_.native_handle(), secret, side);
}

std::optional<CertificateInfo> NodeSocket::peer_certificate() {
  if (!has_certificate(*context_)) return std::nullopt;
  const X509* const certificate = SSL_get0_peer_certificate(tls_.native_handle());
  return certificate == nullptr ? CertificateInfo{} : certificate_info(certificate);
}

Task<Result<std::size_t>> NodeSocket::read_some(char* to, std::size_t size) {
  const Operation operation(*this);
  error_code error;
  const std::size_t got = co_await tls_.async_read_some(asio::buffer(to, size), into(error));
  if (error) co_return fail(failure(error));
  co_return got;
}

Task<Result<>> NodeSocket::read(std::string& to, std::size_t size) {
  const std::size_t begin = to.size();
  to.resize(begin + size);
  for (std::size_t got = 0; got < size;) {
    CO_TRY(const std::size_t more, co_await read_some(to.data() + begin + got, size - got));
    got += more;
  }
  co_return Result<>{};
}

Task<Result<>> NodeSocket::write(std::string_view bytes) {
  const Operation operation(*this);
  while (!bytes.empty()) {
    error_code error;
    const auto buffer = asio::buffer(bytes.data(), bytes.size());
    const std::size_t put = co_await tls_.async_write_some(buffer, into(error));
    if (error) co_return fail(failure(error));
    bytes.remove_prefix(put);
    moved_ = Mono::clock::now();
  }
  co_return Result<>{};
}

void NodeSocket::finish(std::chrono::milliseconds timeout) {
  limit_ = Mono::clock::now() + timeout;
  error_code ignored;
  socket_.shutdown(Socket::shutdown_send, ignored);
}

Task<> NodeSocket::linger(std::chrono::milliseconds timeout) {
  finish(timeout);
  std::array<char, 4096> unread{};
  for (error_code error; !error;)
    co_await socket_.async_read_some(asio::buffer(unread), into(error));  // below TLS, which may have failed
  close();
}

}  // namespace cc::consensus
