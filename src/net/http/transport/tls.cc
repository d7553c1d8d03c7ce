#include "net/http/transport/tls.h"

#include <sys/socket.h>

#include <cerrno>
#include <utility>

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/ssl.h>

#include "base/crypto/certificate.h"
#include "base/mutex.h"
#include "base/system/local_addresses.h"
#include "net/http/errors.h"

namespace cc::http {
namespace {

// OpenSSL's own socket BIO writes with write(2), which raises SIGPIPE in programs that do not ignore it.
int bio_write(BIO* bio, const char* bytes, int size) {
  BIO_clear_retry_flags(bio);
  const auto socket_fd = static_cast<int>(reinterpret_cast<std::intptr_t>(BIO_get_data(bio)));
  const ssize_t written = ::send(socket_fd, bytes, static_cast<std::size_t>(size), MSG_DONTWAIT | MSG_NOSIGNAL);
  if (written < 0 && (errno == EAGAIN || errno == EINTR)) BIO_set_retry_write(bio);
  return static_cast<int>(written);
}

int bio_read(BIO* bio, char* buffer, int size) {
  BIO_clear_retry_flags(bio);
  const auto socket_fd = static_cast<int>(reinterpret_cast<std::intptr_t>(BIO_get_data(bio)));
  const ssize_t bytes_read = ::recv(socket_fd, buffer, static_cast<std::size_t>(size), MSG_DONTWAIT);
  if (bytes_read < 0 && (errno == EAGAIN || errno == EINTR)) BIO_set_retry_read(bio);
  return static_cast<int>(bytes_read);
}

long bio_control(BIO*, int command, long, void*) {
  return command == BIO_CTRL_FLUSH ? 1 : 0;
}

BIO_METHOD* socket_method() {
  static BIO_METHOD* const method = [] {
    BIO_METHOD* created = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "socket without signals");
    BIO_meth_set_write(created, bio_write);
    BIO_meth_set_read(created, bio_read);
    BIO_meth_set_ctrl(created, bio_control);
    return created;
  }();
  return method;
}

constexpr std::string_view kHttp1 = "\x08http/1.1";
constexpr std::string_view kHttp2 = "\x02h2";  // in ALPN format; also the app data of a session that uses HTTP/2

// Selects the protocol of the port by ALPN.
int select_alpn_protocol(SSL* session, const unsigned char** out, unsigned char* out_size, const unsigned char* in,
                         unsigned in_size, void*) {
  const std::string_view supported = SSL_get_app_data(session) != nullptr ? kHttp2 : kHttp1;
  unsigned char* chosen = nullptr;
  if (SSL_select_next_proto(&chosen, out_size, reinterpret_cast<const unsigned char*>(supported.data()),
                            static_cast<unsigned>(supported.size()), in, in_size) != OPENSSL_NPN_NEGOTIATED)
    return SSL_TLSEXT_ERR_NOACK;
  *out = chosen;
  return SSL_TLSEXT_ERR_OK;
}

std::vector<std::string> local_host_names() {
  LocalIpAddresses addresses = list_local_ip_addresses();
  std::vector<std::string> hosts{local_host_name(), "localhost"};
  hosts.insert(hosts.end(), addresses.loopback.begin(), addresses.loopback.end());
  hosts.insert(hosts.end(), addresses.non_loopback.begin(), addresses.non_loopback.end());
  return hosts;
}

Error tls_error(const LocalizedMessage& kind, const std::string& file) {
  char reason[256] = "unknown";
  if (const unsigned long code = ERR_get_error(); code != 0) ERR_error_string_n(code, reason, sizeof reason);
  ERR_clear_error();
  return errors::TlsFileUnreadable{.kind = kind, .file = file, .cause = reason};
}

Result<std::shared_ptr<SSL_CTX>> make_context(const TlsContext::Impl& files) {
  ERR_clear_error();
  std::shared_ptr<SSL_CTX> context(SSL_CTX_new(TLS_server_method()), SSL_CTX_free);
  if (!context) return fail(Code::internal, "OpenSSL cannot create a TLS context");
  SSL_CTX_set_min_proto_version(context.get(), TLS1_2_VERSION);
  // Only ciphers of TLS 1.2 with forward secrecy: recorded traffic cannot be decrypted with a key that is stolen later.
  SSL_CTX_set_cipher_list(context.get(), kTls12Ciphers);
  SSL_CTX_set_options(context.get(), SSL_OP_NO_COMPRESSION | SSL_OP_NO_RENEGOTIATION | SSL_OP_IGNORE_UNEXPECTED_EOF);
  SSL_CTX_set_mode(context.get(),
                   SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER | SSL_MODE_RELEASE_BUFFERS);
  SSL_CTX_set_num_tickets(context.get(), 1);  // a client gets the next one when it uses this one
  SSL_CTX_set_read_ahead(context.get(), 1);   // reads a whole record at once
  SSL_CTX_set_alpn_select_cb(context.get(), select_alpn_protocol, nullptr);
  if (SSL_CTX_use_certificate_chain_file(context.get(), files.certificate_file.c_str()) != 1)
    return fail(tls_error(errors::TlsFileCertificate{}, files.certificate_file));
  if (SSL_CTX_use_PrivateKey_file(context.get(), files.key_file.c_str(), SSL_FILETYPE_PEM) != 1)
    return fail(tls_error(errors::TlsFileKey{}, files.key_file));
  if (SSL_CTX_check_private_key(context.get()) != 1) {
    ERR_clear_error();
    return fail(errors::TlsKeyMismatch{.key = files.key_file, .certificate = files.certificate_file});
  }
  if (!files.client_ca_file.empty()) {
    if (SSL_CTX_load_verify_file(context.get(), files.client_ca_file.c_str()) != 1)
      return fail(tls_error(errors::TlsFileClientCa{}, files.client_ca_file));
    SSL_CTX_set_client_CA_list(context.get(), SSL_load_client_CA_file(files.client_ca_file.c_str()));
    SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
    // OpenSSL requires it for resuming sessions with client certificates.
    static constexpr unsigned char kSessionContext[] = "config-center";
    SSL_CTX_set_session_id_context(context.get(), kSessionContext, sizeof kSessionContext - 1);
  }
  return context;
}

}  // namespace

ssl_st* TlsContext::Impl::create_ssl(int socket_fd, bool use_http2) {
  std::shared_ptr<SSL_CTX> context;
  {
    const MutexLock lock(mutex);
    context = ssl_context;
  }
  SSL* session = SSL_new(context.get());
  BIO* bio = BIO_new(socket_method());
  if (session == nullptr || bio == nullptr) {
    SSL_free(session);
    BIO_free(bio);
    return nullptr;
  }
  // NOLINTNEXTLINE(performance-no-int-to-ptr): a pointer is all that OpenSSL keeps for us
  BIO_set_data(bio, reinterpret_cast<void*>(static_cast<std::intptr_t>(socket_fd)));
  BIO_set_init(bio, 1);
  SSL_set_bio(session, bio, bio);
  SSL_set_accept_state(session);
  if (use_http2) SSL_set_app_data(session, const_cast<char*>(kHttp2.data()));
  return session;
}

TlsContext::TlsContext(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
TlsContext::~TlsContext() = default;

Result<std::shared_ptr<TlsContext>> TlsContext::load(const std::string& certificate_file, const std::string& key_file,
                                                     const std::string& client_ca_file) {
  auto impl = std::make_unique<Impl>();
  impl->certificate_file = certificate_file;
  impl->key_file = key_file;
  impl->client_ca_file = client_ca_file;
  std::shared_ptr<TlsContext> context(new TlsContext(std::move(impl)));
  TRYV(context->reload());
  return context;
}

Result<> TlsContext::reload() {
  TRY(auto created, make_context(*impl_));
  const MutexLock lock(impl_->mutex);
  auto result = check_renewed_certificate_dates(certificate_expiry(impl_->ssl_context.get()), created.get(),
                                                SystemClock().wall_time());
  if (const auto current = certificate_info(impl_->ssl_context.get()); result && current)
    result = check_renewed_certificate_names(*current, *certificate_info(created.get()), local_host_names());
  if (!result) return fail(std::move(result).error().with_context(impl_->certificate_file));
  impl_->ssl_context = std::move(created);
  return {};
}

CertificateInfo TlsContext::current_certificate() {
  const MutexLock lock(impl_->mutex);
  return certificate_info(impl_->ssl_context.get()).value_or(CertificateInfo{});
}

std::optional<Timestamp> TlsContext::expires_at() {
  const MutexLock lock(impl_->mutex);
  return certificate_expiry(impl_->ssl_context.get());
}

}  // namespace cc::http
