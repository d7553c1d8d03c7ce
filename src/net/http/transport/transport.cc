#include "net/http/transport/transport.h"

#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <utility>

#include <openssl/err.h>
#include <openssl/ssl.h>

#include "net/http/transport/tls.h"

namespace cc::http {
namespace {

constexpr std::size_t kTlsRecordBytes = 16u << 10;

bool would_block() {
  return errno == EAGAIN || errno == EWOULDBLOCK || errno == EINTR;
}

}  // namespace

void Transport::SessionDeleter::operator()(ssl_st* session) const noexcept {
  SSL_free(session);
}

Transport::Transport(Socket socket, TlsContext* tls, bool use_http2)
    : socket_(std::move(socket)),
      ssl_(tls != nullptr ? tls->impl().create_ssl(socket_.native_handle(), use_http2) : nullptr),
      tls_(tls) {
  if (tls != nullptr && !ssl_) close();  // never fall back to plain HTTP
}

Transport::~Transport() = default;

const x509_st* Transport::certificate() const {
  return ssl_ ? SSL_get_certificate(ssl_.get()) : nullptr;
}

Transport::Status Transport::ssl_status(int result) const {
  switch (SSL_get_error(ssl_.get(), result)) {
    case SSL_ERROR_WANT_READ:
      return Status::want_read;
    case SSL_ERROR_WANT_WRITE:
      return Status::want_write;
    default:
      return Status::closed;
  }
}

// An uppercase letter starts an HTTP method. Anything else goes to OpenSSL, which rejects it unless it is TLS.
Transport::IoResult Transport::sniff_protocol() {
  char first = 0;
  const ssize_t bytes_read = ::recv(socket_.native_handle(), &first, 1, MSG_PEEK | MSG_DONTWAIT);
  if (bytes_read < 0 && would_block()) return {Status::want_read, 0};
  if (bytes_read <= 0) return {Status::closed, 0};
  const TlsContext::Impl& tls = std::exchange(tls_, nullptr)->impl();
  if (first < 'A' || first > 'Z') return {};  // no method of HTTP; TLS begins with 0x16
  boost::system::error_code error;
  const auto client = socket_.remote_endpoint(error);
  plain_http_denied_ = error || !tls.allows_plain_http(client.address());
  ssl_.reset();
  return {};
}

Transport::IoResult Transport::handshake() {
  if (!ssl_) return {};
  if (tls_ != nullptr) {
    if (const IoResult sniffed = sniff_protocol(); sniffed.status != Status::done || !ssl_) return sniffed;
  }
  ERR_clear_error();
  const int result = SSL_do_handshake(ssl_.get());
  if (result == 1) return {};
  return {ssl_status(result), 0};
}

Transport::IoResult Transport::read(char* buffer, std::size_t size) {
  if (ssl_) {
    ERR_clear_error();
    std::size_t bytes_read = 0;
    const int result = SSL_read_ex(ssl_.get(), buffer, size, &bytes_read);
    if (result == 1) return {Status::done, bytes_read};
    return {ssl_status(result), 0};
  }
  const ssize_t bytes_read = ::recv(socket_.native_handle(), buffer, size, MSG_DONTWAIT);
  if (bytes_read > 0) return {Status::done, static_cast<std::size_t>(bytes_read)};
  if (bytes_read < 0 && would_block()) return {Status::want_read, 0};
  return {Status::closed, 0};
}

bool Transport::has_buffered_input() const {
  return ssl_ && SSL_has_pending(ssl_.get()) == 1;
}

Transport::IoResult Transport::write_tls(std::string_view bytes) {
  IoResult progress;
  while (progress.bytes_transferred < bytes.size()) {
    ERR_clear_error();
    std::size_t written = 0;
    const int result = SSL_write_ex(ssl_.get(), bytes.data() + progress.bytes_transferred,
                                    bytes.size() - progress.bytes_transferred, &written);
    if (result != 1) {
      progress.status = ssl_status(result);
      return progress;
    }
    progress.bytes_transferred += written;
  }
  return progress;
}

Transport::IoResult Transport::write(std::string_view first_buffer, std::string_view second_buffer) {
  if (ssl_) {
    if (first_buffer.size() + second_buffer.size() <= kTlsRecordBytes && !second_buffer.empty()) {
      thread_local std::string coalesced;
      coalesced.assign(first_buffer).append(second_buffer);
      return write_tls(coalesced);
    }
    IoResult progress = write_tls(first_buffer);
    if (progress.status != Status::done) return progress;
    const IoResult second_progress = write_tls(second_buffer);
    return {second_progress.status, progress.bytes_transferred + second_progress.bytes_transferred};
  }

  IoResult progress;
  const std::size_t size = first_buffer.size() + second_buffer.size();
  while (progress.bytes_transferred < size) {
    const std::string_view head = first_buffer.substr(std::min(progress.bytes_transferred, first_buffer.size()));
    const std::string_view tail =
        second_buffer.substr(progress.bytes_transferred - (first_buffer.size() - head.size()));
    std::array<iovec, 2> buffers{iovec{const_cast<char*>(head.data()), head.size()},
                                 iovec{const_cast<char*>(tail.data()), tail.size()}};
    msghdr message{};
    message.msg_iov = head.empty() ? &buffers[1] : buffers.data();
    message.msg_iovlen = head.empty() || tail.empty() ? 1 : 2;
    const ssize_t written = ::sendmsg(socket_.native_handle(), &message, MSG_DONTWAIT | MSG_NOSIGNAL);
    if (written >= 0) {
      progress.bytes_transferred += static_cast<std::size_t>(written);
    } else {
      progress.status = would_block() ? Status::want_write : Status::closed;
      return progress;
    }
  }
  return progress;
}

void Transport::shutdown() noexcept {
  if (ssl_ && SSL_is_init_finished(ssl_.get()) != 0) {
    ERR_clear_error();
    SSL_shutdown(ssl_.get());
  }
  ::shutdown(socket_.native_handle(), SHUT_WR);
}

void Transport::rebind_to(asio::io_context& io_context) noexcept {
  boost::system::error_code error;
  const auto protocol = socket_.local_endpoint(error).protocol();
  const int descriptor = socket_.release(error);
  socket_ = Socket(io_context);
  if (error) return;
  socket_.assign(protocol, descriptor, error);
  if (error) ::close(descriptor);
}

void Transport::close() noexcept {
  boost::system::error_code ignored;
  socket_.close(ignored);
}

}  // namespace cc::http
