#include "server/ldap/connection.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <system_error>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <utility>

#include <ldap.h>
#include <netdb.h>
#include <openldap.h>
#include <openssl/x509.h>

#include "base/async/interruptible_sleep.h"
#include "base/mutex.h"
#include "base/system/thread_name.h"
#include "base/text/text.h"
#include "server/ldap/errors.h"

namespace cc::ldap {
namespace {

constexpr std::chrono::milliseconds kDeadlinePollInterval{50};
constexpr std::size_t kMaxPassword = 1024, kMaxDiagnostic = 300;

// Returns a blocking socket, or an errno value.
std::expected<UniqueFd, int> connect_to_address(const addrinfo& address, const Deadline& deadline,
                                                SteadyTime connect_deadline) {
  UniqueFd socket(::socket(address.ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (socket.get() < 0) return std::unexpected(errno);
  if (::connect(socket.get(), address.ai_addr, address.ai_addrlen) != 0 && errno != EINPROGRESS)
    return std::unexpected(errno);
  pollfd writable{.fd = socket.get(), .events = POLLOUT, .revents = 0};
  while (::poll(&writable, 1, static_cast<int>(kDeadlinePollInterval.count())) <= 0) {
    if (deadline.is_expired() || steady_now() >= connect_deadline) return std::unexpected(ETIMEDOUT);
  }
  int error = 0;
  socklen_t size = sizeof error;
  if (::getsockopt(socket.get(), SOL_SOCKET, SO_ERROR, &error, &size) != 0) error = errno;
  if (error != 0) return std::unexpected(error);
  const int on = 1;
  ::setsockopt(socket.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  if (::fcntl(socket.get(), F_SETFL, 0) != 0) return std::unexpected(errno);
  return socket;
}

// A domain name resolves to all its controllers, which share the timeout.
Result<UniqueFd> connect_to_host(const Server& server, const Timeouts& timeouts) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (const int error = ::getaddrinfo(server.host.c_str(), std::to_string(server.port).c_str(), &hints, &found))
    return fail(errors::LdapNoResponse{.server = server.url(), .cause = ::gai_strerror(error)});
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> addresses(found, ::freeaddrinfo);
  const SteadyTime connect_deadline = steady_now() + timeouts.operation_timeout;
  int last_error = ETIMEDOUT;
  for (const addrinfo* address = found; address != nullptr; address = address->ai_next) {
    const SteadyTime now = steady_now();
    auto socket =
        connect_to_address(*address, timeouts.deadline,
                           address->ai_next != nullptr ? now + (connect_deadline - now) / 2 : connect_deadline);
    if (socket) return *std::move(socket);
    last_error = socket.error();
  }
  return fail(errors::LdapNoResponse{.server = server.url(), .cause = std::system_category().message(last_error)});
}

// libldap sets itself up at its first use, partly without a lock.
Mutex& setup_mutex() {
  static Mutex mutex;
  return mutex;
}

std::string get_string_option(LDAP* handle, int option) {
  char* text = nullptr;
  if (ldap_get_option(handle, option, static_cast<void*>(&text)) != LDAP_OPT_SUCCESS || text == nullptr) return {};
  const std::unique_ptr<char, decltype(&ldap_memfree)> owned(text, ldap_memfree);
  return text;
}

// A handle with its own TLS options knows no default file.
std::string resolve_ca_file(const Options& options) {
  if (!options.ca_file.empty()) return options.ca_file;
  const char* const from_env = std::getenv("SSL_CERT_FILE");
  return from_env != nullptr && *from_env != '\0' ? from_env : "/etc/ssl/certs/ca-certificates.crt";
}

Error certificate_error(const Server& server, const CertificateInfo& certificate, Timestamp now) {
  if (!certificate.matches_host(server.host)) {
    const std::vector<std::string> names =
        certificate.alt_names.empty() ? std::vector<std::string>{certificate.common_name} : certificate.alt_names;
    return errors::LdapCertificateForOtherName{.server = server.url(), .names = names};
  }
  if (certificate.not_after && *certificate.not_after < now)
    return errors::LdapCertificateExpired{.server = server.url(), .time = format_timestamp(*certificate.not_after)};
  return errors::LdapCertificateUntrusted{.server = server.url()};
}

// Active Directory adds a number to result 49, and OpenLDAP nothing.
Error bind_error(std::string_view diagnostic) {
  if (diagnostic.empty() || diagnostic.contains("data 52e")) return errors::LdapPasswordWrong{};
  if (diagnostic.contains("data 775")) return errors::LdapAccountLocked{};
  if (diagnostic.contains("data 532") || diagnostic.contains("data 773")) return errors::LdapPasswordExpired{};
  return errors::LdapBindRefused{.cause = escape_unprintable(diagnostic, kMaxDiagnostic)};
}

// Returns nullopt if the message is corrupt.
std::optional<Entry> read_entry(LDAP* handle, LDAPMessage* message, const std::vector<std::string>& attributes) {
  const std::unique_ptr<char, decltype(&ldap_memfree)> dn(ldap_get_dn(handle, message), ldap_memfree);
  if (!dn) return std::nullopt;
  Entry entry{.dn = dn.get()};
  for (const std::string& attribute : attributes) {
    const std::unique_ptr<berval*, decltype(&ldap_value_free_len)> raw_values(
        ldap_get_values_len(handle, message, attribute.c_str()), ldap_value_free_len);
    std::vector<std::string> values;
    for (berval** value = raw_values.get(); value != nullptr && *value != nullptr; ++value) {
      if ((*value)->bv_len > 0) values.emplace_back((*value)->bv_val, (*value)->bv_len);
    }
    entry.attributes[attribute] = std::move(values);
  }
  return entry;
}

}  // namespace

bool is_connection_error(const Error& error) {
  return error.is<errors::LdapNoResponse>() || error.is<errors::LdapTooSlow>();
}

Connection::Connection(const Server& server, UniqueFd socket, const Timeouts& timeouts)
    : server_(server), timeouts_(timeouts), socket_(std::move(socket)), watchdog_([this](const std::stop_token& stop) {
        set_thread_name("cc-ldap-timeout");
        while (!timeouts_.deadline.is_expired() && steady_now() < operation_deadline_.load()) {
          interruptible_sleep(kDeadlinePollInterval, stop);
          if (stop.stop_requested()) return;
        }
        timed_out_ = true;
        ::shutdown(socket_.get(), SHUT_RDWR);
      }) {}

template <class Operation>
int Connection::run_with_timeout(Operation operation) {
  operation_deadline_ = steady_now() + timeouts_.operation_timeout;
  const int result = operation();
  operation_deadline_ = SteadyTime::max();
  return result;
}

Connection::~Connection() {
  if (handle_ != nullptr) run_with_timeout([&] { return ldap_unbind_ext(handle_, nullptr, nullptr); });
}

std::string Connection::describe_result(int result_code) const {
  const std::string diagnostic = get_string_option(handle_, LDAP_OPT_DIAGNOSTIC_MESSAGE);
  const std::string text = ldap_err2string(result_code);
  return diagnostic.empty() ? text : text + " (" + escape_unprintable(diagnostic, kMaxDiagnostic) + ")";
}

std::optional<Error> Connection::connection_error(int result_code) const {
  if (timed_out_) return Error(errors::LdapTooSlow{.server = server_.url()});
  if (result_code != LDAP_SERVER_DOWN && result_code != LDAP_TIMEOUT && result_code != LDAP_DECODING_ERROR)
    return std::nullopt;
  return Error(errors::LdapNoResponse{.server = server_.url(), .cause = describe_result(result_code)});
}

Result<std::unique_ptr<Connection>> Connection::connect(const Server& server, const Timeouts& timeouts) {
  TRY(UniqueFd socket, connect_to_host(server, timeouts));
  const std::string url = server.url();
  UniqueFd library_socket(::fcntl(socket.get(), F_DUPFD_CLOEXEC, 0));
  if (library_socket.get() < 0)
    return fail(errors::LdapNoResponse{.server = url, .cause = std::system_category().message(errno)});
  std::unique_ptr<Connection> connection;
  try {
    connection.reset(new Connection(server, std::move(socket), timeouts));
  } catch (const std::system_error& error) {
    return fail(errors::LdapNoResponse{.server = url, .cause = error.what()});
  }
  const MutexLock lock(setup_mutex());
  const int result = ldap_init_fd(library_socket.get(), LDAP_PROTO_TCP, url.c_str(), &connection->handle_);
  if (result != LDAP_SUCCESS || connection->handle_ == nullptr)
    return fail(errors::LdapNoResponse{.server = url, .cause = ldap_err2string(result)});
  library_socket.release();
  // A new handle speaks version 2, and follows referrals without credentials.
  const int version = LDAP_VERSION3;
  ldap_set_option(connection->handle_, LDAP_OPT_PROTOCOL_VERSION, &version);
  ldap_set_option(connection->handle_, LDAP_OPT_REFERRALS, LDAP_OPT_OFF);
  ldap_set_option(connection->handle_, LDAP_OPT_RESTART, LDAP_OPT_ON);
  return connection;
}

// Each option is set, so that neither ldap.conf nor a variable such as LDAPTLS_REQCERT weakens the check.
Result<> Connection::start_tls(const Options& options, bool verify_certificate) {
  {
    const MutexLock lock(setup_mutex());
    const std::string ca_file = resolve_ca_file(options);
    const int require = verify_certificate ? LDAP_OPT_X_TLS_DEMAND : LDAP_OPT_X_TLS_NEVER;
    const int min_version = LDAP_OPT_X_TLS_PROTOCOL_TLS1_2, is_server = 0;
    const auto set = [&](int option, const void* value) {
      return ldap_set_option(handle_, option, value) == LDAP_OPT_SUCCESS;
    };
    if (get_string_option(handle_, LDAP_OPT_X_TLS_PACKAGE) == "GnuTLS")  // it ignores the minimum version
      set(LDAP_OPT_X_TLS_CIPHER_SUITE, "NORMAL:-VERS-TLS1.0:-VERS-TLS1.1");
    // The options take effect only with LDAP_OPT_X_TLS_NEWCTX.
    if (!set(LDAP_OPT_X_TLS_REQUIRE_CERT, &require) || !set(LDAP_OPT_X_TLS_PROTOCOL_MIN, &min_version) ||
        !set(LDAP_OPT_X_TLS_CACERTFILE, ca_file.c_str()) || !set(LDAP_OPT_X_TLS_NEWCTX, &is_server)) {
      return fail(errors::LdapCaFileUnusable{.file = ca_file});
    }
  }
  const int result = run_with_timeout(
      [&] { return server_.use_ldaps ? ldap_install_tls(handle_) : ldap_start_tls_s(handle_, nullptr, nullptr); });
  if (timed_out_) return fail(errors::LdapTooSlow{.server = server_.url()});
  if (result == LDAP_SUCCESS && ldap_tls_inplace(handle_) != 0) return {};
  return fail(errors::LdapTlsFailed{.server = server_.url(), .cause = describe_result(result)});
}

Result<std::unique_ptr<Connection>> Connection::open(const Server& server, const Options& options,
                                                     const Timeouts& timeouts, Timestamp now) {
  TRY(std::unique_ptr<Connection> connection, connect(server, timeouts));
  if (options.allow_plaintext && !server.use_ldaps) return connection;
  const Result<> encrypted = connection->start_tls(options, true);
  if (encrypted) return connection;
  if (!encrypted.error().is<errors::LdapTlsFailed>()) return fail(encrypted.error());
  // With GnuTLS, libldap names no cause. A second handshake only fetches the certificate.
  const auto unverified = connect(server, timeouts);
  if (!unverified || !(*unverified)->start_tls(options, false)) return fail(encrypted.error());
  const std::optional<CertificateInfo> peer_certificate = (*unverified)->server_certificate();
  return fail(peer_certificate ? certificate_error(server, *peer_certificate, now) : encrypted.error());
}

std::optional<CertificateInfo> Connection::server_certificate() const {
  berval der{};
  if (ldap_get_option(handle_, LDAP_OPT_X_TLS_PEERCERT, &der) != LDAP_OPT_SUCCESS || der.bv_val == nullptr)
    return std::nullopt;
  const std::unique_ptr<char, decltype(&ldap_memfree)> owned(der.bv_val, ldap_memfree);
  const auto* bytes = reinterpret_cast<const unsigned char*>(der.bv_val);
  const std::unique_ptr<X509, decltype(&X509_free)> parsed(d2i_X509(nullptr, &bytes, static_cast<long>(der.bv_len)),
                                                           X509_free);
  if (!parsed) return std::nullopt;
  return certificate_info(parsed.get());
}

Result<> Connection::bind(const std::string& dn, std::string_view password) {
  if (dn.empty() || password.empty() || password.size() > kMaxPassword || password.contains('\0'))
    return fail(errors::LdapPasswordUnusable{});
  std::string bytes(password);
  berval credential{.bv_len = bytes.size(), .bv_val = bytes.data()};
  const int result = run_with_timeout(
      [&] { return ldap_sasl_bind_s(handle_, dn.c_str(), LDAP_SASL_SIMPLE, &credential, nullptr, nullptr, nullptr); });
  if (result == LDAP_SUCCESS) return {};
  if (result == LDAP_INVALID_CREDENTIALS)
    return fail(bind_error(get_string_option(handle_, LDAP_OPT_DIAGNOSTIC_MESSAGE)));
  // Some servers return these codes for an account that is locked or has no password.
  if (result == LDAP_INAPPROPRIATE_AUTH || result == LDAP_UNWILLING_TO_PERFORM || result == LDAP_CONSTRAINT_VIOLATION)
    return fail(errors::LdapBindRefused{.cause = describe_result(result)});
  if (const auto error = connection_error(result)) return fail(*error);
  return fail(errors::LdapBindFailed{.server = server_.url(), .cause = describe_result(result)});
}

Result<std::vector<Entry>> Connection::search(const SearchRequest& query) {
  std::vector<std::string> names = query.attributes;
  if (names.empty()) names.emplace_back(LDAP_NO_ATTRS);
  std::vector<char*> pointers;
  pointers.reserve(names.size() + 1);
  for (std::string& name : names)
    pointers.push_back(name.data());
  pointers.push_back(nullptr);
  const int scope = query.base_scope_only ? LDAP_SCOPE_BASE : LDAP_SCOPE_SUBTREE;
  LDAPMessage* response = nullptr;
  const int result = run_with_timeout([&] {
    return ldap_search_ext_s(handle_, query.base_dn.c_str(), scope, query.filter.c_str(), pointers.data(), 0, nullptr,
                             nullptr, nullptr, query.first_match_only ? 1 : 0, &response);
  });
  const std::unique_ptr<LDAPMessage, decltype(&ldap_msgfree)> owned(response, ldap_msgfree);
  const auto search_error = [&](int code) -> Error {
    if (const auto error = connection_error(code)) return *error;
    return errors::LdapSearchFailed{.base = query.base_dn, .server = server_.url(), .cause = describe_result(code)};
  };
  if (result != LDAP_SUCCESS && !(query.first_match_only && result == LDAP_SIZELIMIT_EXCEEDED))
    return fail(search_error(result));
  if (response == nullptr) return fail(search_error(LDAP_DECODING_ERROR));
  std::vector<Entry> entries;
  // This skips the references to other partitions.
  for (LDAPMessage* message = ldap_first_entry(handle_, response); message != nullptr;
       message = ldap_next_entry(handle_, message)) {
    std::optional<Entry> entry = read_entry(handle_, message, query.attributes);
    if (!entry) return fail(search_error(LDAP_DECODING_ERROR));
    entries.push_back(*std::move(entry));
  }
  return entries;
}

}  // namespace cc::ldap
