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
constexpr std::chrono::milliseconds kMinTcpTimeout{400};
// TCP_USER_TIMEOUT is so many times the timeout, and at least a minute.
constexpr int kKernelTimeoutFactor = 30;
constexpr std::chrono::milliseconds kMinKernelTimeout{60'000};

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

auto capture_error(error_code& error) {
  return asio::redirect_error(asio::use_awaitable, error);
}

// Whether the error is a TLS alert from the other side.
bool is_alert(const error_code& error) {
  return ERR_GET_REASON(static_cast<unsigned long>(error.value())) >= SSL_AD_REASON_OFFSET;
}

// The other side does not trust this node's certificate, or requires one.
bool is_certificate_rejection(const error_code& error) {
  if (error.category() != asio::error::get_ssl_category()) return false;
  const int reason = ERR_GET_REASON(static_cast<unsigned long>(error.value()));
  return reason == SSL_R_TLSV13_ALERT_CERTIFICATE_REQUIRED || reason == SSL_R_SSLV3_ALERT_HANDSHAKE_FAILURE ||
         reason == SSL_R_SSLV3_ALERT_BAD_CERTIFICATE || reason == SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED ||
         reason == SSL_R_TLSV1_ALERT_UNKNOWN_CA || reason == SSL_R_TLSV1_ALERT_DECRYPT_ERROR;
}

// This side or the other one has found no common ALPN name.
bool is_protocol_mismatch(const error_code& error) {
  const int reason = ERR_GET_REASON(static_cast<unsigned long>(error.value()));
  return reason == SSL_R_NO_APPLICATION_PROTOCOL || reason == SSL_R_TLSV1_ALERT_NO_APPLICATION_PROTOCOL;
}

Error protocol_mismatch_error() {
  return errors::PeerProtocolDiffers{};
}

}  // namespace

asio::ip::address unmap_ipv4(const asio::ip::address& address) {
  if (!address.is_v6() || !address.to_v6().is_v4_mapped()) return address;
  return asio::ip::make_address_v4(asio::ip::v4_mapped, address.to_v6());
}

// --- all connections ---

void NodeSocketRegistry::check_timeouts(SteadyTime now) {
  for (NodeSocket* const node_socket : node_sockets_)
    node_socket->check_timeouts(now);
}

void NodeSocketRegistry::close_all() {
  closed_ = true;
  for (NodeSocket* const node_socket : node_sockets_)
    node_socket->close();
}

// --- one connection ---
// Counts an operation while it runs.
class NodeSocket::OperationGuard {
 public:
  explicit OperationGuard(NodeSocket& node_socket) : node_socket_(node_socket) {
    node_socket_.last_progress_at_ = SteadyTime::clock::now();
    ++node_socket_.pending_operation_count_;
  }
  ~OperationGuard() { --node_socket_.pending_operation_count_; }
  OperationGuard(const OperationGuard&) = delete;
  OperationGuard& operator=(const OperationGuard&) = delete;

 private:
  NodeSocket& node_socket_;
};

NodeSocket::NodeSocket(asio::io_context& io, NodeSocketRegistry& registry, TlsContextPtr tls)
    : NodeSocket(Socket(io), registry, std::move(tls)) {}

NodeSocket::NodeSocket(Socket socket, NodeSocketRegistry& registry, TlsContextPtr tls)
    : socket_(std::move(socket)),
      tls_context_(std::move(tls)),
      tls_stream_(socket_, *tls_context_),
      registry_(registry),
      registry_position_(registry.node_sockets_.insert(registry.node_sockets_.end(), this)) {
  if (registry_.closed_) close();
}

NodeSocket::~NodeSocket() {
  registry_.node_sockets_.erase(registry_position_);
}

void NodeSocket::check_timeouts(SteadyTime now) {
  const bool stuck = is_stuck(now);
  const bool late = deadline_ && now >= *deadline_;
  const bool stalled = stall_timeout_ && pending_operation_count_ > 0 && now - last_progress_at_ >= *stall_timeout_;
  if (!stuck && !late && !stalled) return;
  error_code ignored;
  if (stuck) socket_.set_option(Socket::linger(true, 0), ignored);  // Make the kernel discard the unsent data.
  timed_out_ = true;
  close();
}

// Uses the kernel's counters, so a pause of this process cannot make a connection look stuck.
bool NodeSocket::is_stuck(SteadyTime now) {
  KernelTcpInfo info{};
  socklen_t size = sizeof info;
  if (!tcp_ack_timeout_ || ::getsockopt(socket_.native_handle(), IPPROTO_TCP, TCP_INFO, &info, &size) != 0)
    return false;
  if (size < offsetof(KernelTcpInfo, unused_136)) return false;  // without the byte counters nothing would seem to move
  const std::uint64_t traffic = info.bytes_acked + info.delivered + info.bytes_received;
  const bool has_progress = std::exchange(traffic_counter_, traffic) != traffic;
  if (has_progress) last_progress_at_ = now;  // a write continues only when a third of the kernel's buffer is free
  if (info.unacked == 0 && info.notsent_bytes == 0) {
    waiting_since_.reset();
    return false;
  }
  if (has_progress || !waiting_since_) waiting_since_ = now;
  return now - *waiting_since_ >= *tcp_ack_timeout_ + std::chrono::microseconds(info.rtt);
}

bool NodeSocket::has_unread_data() const {
  error_code ignored;
  return socket_.available(ignored) > 0;
}

void NodeSocket::close() {
  error_code ignored;
  socket_.close(ignored);
}

std::optional<asio::ip::address> NodeSocket::peer_ip() const {
  error_code error;
  const asio::ip::address address = socket_.remote_endpoint(error).address();
  if (error) return std::nullopt;
  return unmap_ipv4(address);
}

void NodeSocket::set_tcp_ack_timeout(std::chrono::milliseconds timeout) {
  error_code ignored;
  socket_.set_option(asio::ip::tcp::no_delay(true), ignored);
  tcp_ack_timeout_ = std::max(timeout, kMinTcpTimeout);
  const std::chrono::milliseconds fallback = kKernelTimeoutFactor * timeout;
  const auto timeout_ms = static_cast<unsigned>(std::max(fallback, kMinKernelTimeout).count());
  ::setsockopt(socket_.native_handle(), IPPROTO_TCP, TCP_USER_TIMEOUT, &timeout_ms, sizeof timeout_ms);
}

Error NodeSocket::translate_error(const error_code& error) {
  if (timed_out_) return errors::PeerTimedOut{};
  if (error.category() == asio::error::get_ssl_category()) {
    if (is_protocol_mismatch(error)) return protocol_mismatch_error();
    if (!handshake_done_ && !has_certificate(*tls_context_)) {
      return errors::PeerSecretOrCertificatesDiffer{};
    }
    if (handshake_done_ && !is_alert(error)) return errors::PeerDataAltered{};
  }
  if (const long verified = SSL_get_verify_result(tls_stream_.native_handle());
      verified != X509_V_OK && has_certificate(*tls_context_)) {
    return errors::PeerCertificateNotTrusted{.cause = X509_verify_cert_error_string(verified)};
  }
  if (is_certificate_rejection(error)) {
    return errors::PeerDistrustsCertificate{.cause = error.message()};
  }
  if (error == asio::error::operation_aborted || error == asio::error::bad_descriptor)
    return errors::PeerConnectionClosedHere{};
  if (error == asio::error::eof || error == ssl::error::stream_truncated) {
    return errors::PeerClosedConnection{};
  }
  return {Code::unavailable, error.message()};
}

Task<Result<>> NodeSocket::connect(asio::ip::tcp::endpoint endpoint) {
  if (registry_.closed_) co_return fail(errors::PeerNetworkShuttingDown{});
  const OperationGuard operation(*this);
  error_code error;
  co_await socket_.async_connect(endpoint, capture_error(error));
  if (error) co_return fail(translate_error(error));
  co_return Result<>{};
}

Task<Result<bool>> NodeSocket::detect_tls() {
  constexpr char kHandshakeRecord = 0x16;
  const OperationGuard operation(*this);
  char first = 0;
  error_code error;
  co_await socket_.async_receive(asio::buffer(&first, 1), Socket::message_peek, capture_error(error));
  if (error) co_return fail(translate_error(error));
  co_return first == kHandshakeRecord;
}

Task<Result<>> NodeSocket::handshake(ConnectionSide side, ConnectionPurpose purpose) {
  if (side == ConnectionSide::dialer) set_alpn_purpose(purpose, tls_stream_.native_handle());
  const OperationGuard operation(*this);
  error_code error;
  co_await tls_stream_.async_handshake(
      side == ConnectionSide::dialer ? ssl::stream_base::client : ssl::stream_base::server, capture_error(error));
  if (error) co_return fail(translate_error(error));
  handshake_done_ = true;
  const std::optional<ConnectionPurpose> agreed = negotiated_purpose(tls_stream_.native_handle());
  if (!agreed) co_return fail(protocol_mismatch_error());
  purpose_ = *agreed;
  co_return Result<>{};
}

std::string NodeSocket::compute_auth_proof(std::string_view secret, ConnectionSide side) {
  return consensus::compute_auth_proof(tls_stream_.native_handle(), secret, side);
}

std::optional<CertificateInfo> NodeSocket::peer_certificate() {
  if (!has_certificate(*tls_context_)) return std::nullopt;
  const X509* const certificate = SSL_get0_peer_certificate(tls_stream_.native_handle());
  return certificate == nullptr ? CertificateInfo{} : certificate_info(certificate);
}

Task<Result<std::size_t>> NodeSocket::read_some(char* out, std::size_t size) {
  const OperationGuard operation(*this);
  error_code error;
  const std::size_t bytes_read = co_await tls_stream_.async_read_some(asio::buffer(out, size), capture_error(error));
  if (error) co_return fail(translate_error(error));
  co_return bytes_read;
}

Task<Result<>> NodeSocket::read_exactly(std::string& out, std::size_t size) {
  const std::size_t begin = out.size();
  out.resize(begin + size);
  for (std::size_t bytes_read = 0; bytes_read < size;) {
    CO_TRY(const std::size_t more, co_await read_some(out.data() + begin + bytes_read, size - bytes_read));
    bytes_read += more;
  }
  co_return Result<>{};
}

Task<Result<>> NodeSocket::write(std::string_view bytes) {
  const OperationGuard operation(*this);
  while (!bytes.empty()) {
    error_code error;
    const auto buffer = asio::buffer(bytes.data(), bytes.size());
    const std::size_t written = co_await tls_stream_.async_write_some(buffer, capture_error(error));
    if (error) co_return fail(translate_error(error));
    bytes.remove_prefix(written);
    last_progress_at_ = SteadyTime::clock::now();
  }
  co_return Result<>{};
}

void NodeSocket::shutdown_send(std::chrono::milliseconds timeout) {
  deadline_ = SteadyTime::clock::now() + timeout;
  error_code ignored;
  socket_.shutdown(Socket::shutdown_send, ignored);
}

Task<> NodeSocket::shutdown_and_drain(std::chrono::milliseconds timeout) {
  shutdown_send(timeout);
  std::array<char, 4096> unread{};
  for (error_code error; !error;)
    co_await socket_.async_read_some(asio::buffer(unread), capture_error(error));  // below TLS, which may have failed
  close();
}

}  // namespace cc::consensus
