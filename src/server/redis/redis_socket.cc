#include "server/redis/redis_socket.h"

#include <arpa/inet.h>
#include <poll.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <map>
#include <memory>
#include <utility>

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include "base/mutex.h"
#include "server/redis/errors.h"
#include "server/redis/logger.h"

namespace cc::redis {
namespace {

Error last_openssl_error() {
  std::array<char, 256> reason{};
  const unsigned long code = ERR_get_error();
  ERR_clear_error();
  if (code == 0) return errors::RedisConnectionClosed{};
  if (ERR_GET_REASON(code) == SSL_R_WRONG_VERSION_NUMBER) return errors::RedisWithoutTls{};
  ERR_error_string_n(code, reason.data(), reason.size());
  return {Code::unavailable, reason.data()};
}

std::unexpected<Error> unreadable_file_error(std::string_view setting, const std::string& file) {
  return fail(errors::RedisTlsFileUnreadable{.setting = setting, .file = file, .cause = last_openssl_error()});
}

using ClientContext = std::shared_ptr<SSL_CTX>;

Result<ClientContext> load_client_context(const TlsOptions& tls) {
  ERR_clear_error();
  ClientContext context(SSL_CTX_new(TLS_client_method()), SSL_CTX_free);
  if (!context) return fail(last_openssl_error());
  SSL_CTX_set_min_proto_version(context.get(), TLS1_2_VERSION);
  SSL_CTX_set_options(context.get(), SSL_OP_IGNORE_UNEXPECTED_EOF);
  SSL_CTX_set_mode(context.get(), SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
  SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER, nullptr);
  if (tls.ca_file.empty()) {
    SSL_CTX_set_default_verify_paths(context.get());
  } else if (SSL_CTX_load_verify_file(context.get(), tls.ca_file.c_str()) != 1) {
    return unreadable_file_error("cache.tls.ca_file", tls.ca_file);
  }
  if (!tls.certificate_file.empty()) {
    if (SSL_CTX_use_certificate_chain_file(context.get(), tls.certificate_file.c_str()) != 1)
      return unreadable_file_error("cache.tls.certificate_file", tls.certificate_file);
    if (SSL_CTX_use_PrivateKey_file(context.get(), tls.key_file.c_str(), SSL_FILETYPE_PEM) != 1 ||
        SSL_CTX_check_private_key(context.get()) != 1)
      return unreadable_file_error("cache.tls.key_file", tls.key_file);
  }
  return context;
}

// Each connection rereads the files. While they are unusable, as in the middle of a renewal, the last good ones are
// used.
Result<ClientContext> current_or_last_context(const TlsOptions& tls) {
  struct CachedContext {
    ClientContext context;
    bool warned = false;
  };
  static Mutex mutex;
  // Never destroyed, because OpenSSL can be shut down earlier.
  static auto* const by_files GUARDED_BY(mutex) = new std::map<std::array<std::string, 3>, CachedContext>();
  auto current = load_client_context(tls);
  const MutexLock lock(mutex);
  CachedContext& last = (*by_files)[{tls.ca_file, tls.certificate_file, tls.key_file}];
  if (current) last = {.context = *current};
  if (current || !last.context) return current;
  if (!std::exchange(last.warned, true))
    kLog.error("cannot reload the TLS files for Redis; the old ones stay in use", {{"reason", current.error()}});
  return last.context;
}

Result<RedisSocket::IoResult> from_syscall_result(ssize_t count, short poll_events) {
  if (count > 0) return RedisSocket::IoResult{.bytes_transferred = static_cast<std::size_t>(count)};
  if (count < 0 && (errno == EAGAIN || errno == EINTR)) return RedisSocket::IoResult{.poll_events = poll_events};
  if (count == 0) return fail(errors::RedisConnectionClosed{});
  return fail(Code::unavailable, std::strerror(errno));
}

}  // namespace

void RedisSocket::SessionDeleter::operator()(ssl_st* session) const noexcept {
  SSL_free(session);
}

Result<> RedisSocket::start_tls(const TlsOptions& tls, const std::string& host) {
  TRY(const ClientContext context, current_or_last_context(tls));
  session_.reset(SSL_new(context.get()));
  if (!session_) return fail(last_openssl_error());
  SSL_set_fd(session_.get(), socket_fd_);
  std::array<unsigned char, sizeof(in6_addr)> address{};
  const bool is_address = ::inet_pton(AF_INET, host.c_str(), address.data()) == 1 ||
                          ::inet_pton(AF_INET6, host.c_str(), address.data()) == 1;
  if (is_address) {
    X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(session_.get()), host.c_str());
  } else {
    SSL_set1_host(session_.get(), host.c_str());
    SSL_set_tlsext_host_name(session_.get(), host.c_str());
  }
  SSL_set_connect_state(session_.get());
  return {};
}

Result<RedisSocket::IoResult> RedisSocket::from_ssl_result(int result, std::size_t bytes) const {
  if (result == 1) return IoResult{.bytes_transferred = bytes};
  switch (SSL_get_error(session_.get(), result)) {
    case SSL_ERROR_WANT_READ:
      return IoResult{.poll_events = POLLIN};
    case SSL_ERROR_WANT_WRITE:
      return IoResult{.poll_events = POLLOUT};
    default:
      return fail(last_openssl_error());
  }
}

Result<RedisSocket::IoResult> RedisSocket::handshake() {
  if (!session_) return IoResult{};
  ERR_clear_error();
  const int result = SSL_do_handshake(session_.get());
  if (const long verified = SSL_get_verify_result(session_.get()); result != 1 && verified != X509_V_OK) {
    ERR_clear_error();
    return fail(errors::RedisCertificateUntrusted{.cause = X509_verify_cert_error_string(verified)});
  }
  return from_ssl_result(result, 0);
}

Result<RedisSocket::IoResult> RedisSocket::send(std::string_view bytes) {
  if (!session_)
    return from_syscall_result(::send(socket_fd_, bytes.data(), bytes.size(), MSG_DONTWAIT | MSG_NOSIGNAL), POLLOUT);
  ERR_clear_error();
  std::size_t written = 0;
  const int result = SSL_write_ex(session_.get(), bytes.data(), bytes.size(), &written);
  return from_ssl_result(result, written);
}

Result<RedisSocket::IoResult> RedisSocket::receive(char* buffer, std::size_t size) {
  if (!session_) return from_syscall_result(::recv(socket_fd_, buffer, size, MSG_DONTWAIT), POLLIN);
  ERR_clear_error();
  std::size_t received = 0;
  const int result = SSL_read_ex(session_.get(), buffer, size, &received);
  return from_ssl_result(result, received);
}

}  // namespace cc::redis
