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
#include <mutex>
#include <utility>

#include <ldap.h>
#include <netdb.h>
#include <openldap.h>
#include <openssl/x509.h>

#include "base/async/interruptible_sleep.h"
#include "base/text/text.h"
#include "server/ldap/errors.h"

namespace cc::ldap {
namespace {

constexpr std::chrono::milliseconds kLookAtDeadline{50};
constexpr std::size_t kLongestPassword = 1024, kLongestDiagnostic = 300;

// A blocking socket, or the number of the error.
std::expected<Descriptor, int> connect_to_address(const addrinfo& address, const Deadline& deadline, Mono until) {
  Descriptor socket(::socket(address.ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (socket.get() < 0) return std::unexpected(errno);
  if (::connect(socket.get(), address.ai_addr, address.ai_addrlen) != 0 && errno != EINPROGRESS)
    return std::unexpected(errno);
  pollfd writable{.fd = socket.get(), .events = POLLOUT, .revents = 0};
  while (::poll(&writable, 1, static_cast<int>(kLookAtDeadline.count())) <= 0) {
    if (deadline.passed() || mono_now() >= until) return std::unexpected(ETIMEDOUT);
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

// The name of a domain has the addresses of all its controllers. They share the time.
Result<Descriptor> connect_to_host(const Server& server, const TimeLimits& limits) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (const int error = ::getaddrinfo(server.host.c_str(), std::to_string(server.port).c_str(), &hints, &found))
    return fail(errors::LdapNoAnswer{.server = server.url(), .cause = ::gai_strerror(error)});
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> addresses(found, ::freeaddrinfo);
  const Mono until = mono_now() + limits.step;
  int last_error = ETIMEDOUT;
  for (const addrinfo* each = found; each != nullptr; each = each->ai_next) {
    const Mono now = mono_now();
    auto socket =
        connect_to_address(*each, limits.deadline, each->ai_next != nullptr ? now + (until - now) / 2 : until);
    if (socket) return *std::move(socket);
    last_error = socket.error();
  }
  return fail(errors::LdapNoAnswer{.server = server.url(), .cause = std::system_category().message(last_error)});
}

// libldap sets itself up at its first use, partly without a lock.
std::mutex& setup_mutex() {
  static std::mutex mutex;
  return mutex;
}

std::string text_option(LDAP* handle, int option) {
  char* text = nullptr;
  if (ldap_get_option(handle, option, static_cast<void*>(&text)) != LDAP_OPT_SUCCESS || text == nullptr) return {};
  const std::unique_ptr<char, decltype(&ldap_memfree)> owned(text, ldap_memfree);
  return text;
}

// A handle with its own TLS options knows no default file.
std::string ca_file_of(const Options& options) {
  if (!options.ca_file.empty()) return options.ca_file;
  const char* const chosen = std::getenv("SSL_CERT_FILE");
  return chosen != nullptr && *chosen != '\0' ? chosen : "/etc/ssl/certs/ca-certificates.crt";
}

Error fault_of_certificate(const Server& server, const CertificateInfo& certificate, Wall now) {
  if (!certificate.is_for(server.host)) {
    const std::vector<std::string> names =
        certificate.names.empty() ? std::vector<std::string>{certificate.common_name} : certificate.names;
    return errors::LdapCertificateForOtherName{.server = server.url(), .names = names};
  }
  if (certificate.until && *certificate.until < now)
    return errors::LdapCertificateExpired{.server = server.url(), .time = format_time(*certificate.until)};
  return errors::LdapCertificateUntrusted{.server = server.url()};
}

// Active Directory adds a number to result 49, and OpenLDAP nothing.
Error refusal_of_bind(std::string_view diagnostic) {
  if (diagnostic.empty() || diagnostic.contains("data 52e")) return errors::LdapPasswordWrong{};
  if (diagnostic.contains("data 775")) return errors::LdapAccountLocked{};
  if (diagnostic.contains("data 532") || diagnostic.contains("data 773")) return errors::LdapPasswordExpired{};
  return errors::LdapBindRefused{.cause = printable(diagnostic, kLongestDiagnostic)};
}

// Nothing if the message is damaged.
std::optional<Entry> read_entry(LDAP* handle, LDAPMessage* message, const std::vector<std::string>& attributes) {
  const std::unique_ptr<char, decltype(&ldap_memfree)> dn(ldap_get_dn(handle, message), ldap_memfree);
  if (!dn) return std::nullopt;
  Entry entry{.dn = dn.get()};
  for (const std::string& attribute : attributes) {
    const std::unique_ptr<berval*, decltype(&ldap_value_free_len)> all(
        ldap_get_values_len(handle, message, attribute.c_str()), ldap_value_free_len);
    std::vector<std::string> values;
    for (berval** value = all.get(); value != nullptr && *value != nullptr; ++value) {
      if ((*value)->bv_len > 0) values.emplace_back((*value)->bv_val, (*value)->bv_len);
    }
    entry.values[attribute] = std::move(values);
  }
  return entry;
}

}  // namespace

bool is_lost(const Error& error) {
  return error.is<errors::LdapNoAnswer>() || error.is<errors::LdapTooSlow>();
}

Connection::Connection(const Server& server, Descriptor socket, const TimeLimits& limits)
    : server_(server), limits_(limits), socket_(std::move(socket)), watchdog_([this](const std::stop_token& stop) {
        while (!limits_.deadline.passed() && mono_now() < step_ends_.load()) {
          interruptible_sleep(kLookAtDeadline, stop);
          if (stop.stop_requested()) return;
        }
        timed_out_ = true;
        ::shutdown(socket_.get(), SHUT_RDWR);
      }) {}

template <class Call>
int Connection::in_time(Call call) {
  step_ends_ = mono_now() + limits_.step;
  const int result = call();
  step_ends_ = Mono::max();
  return result;
}

Connection::~Connection() {
  if (handle_ != nullptr) in_time([&] { return ldap_unbind_ext(handle_, nullptr, nullptr); });
}

std::string Connection::describe(int result) const {
  const std::string diagnostic = text_option(handle_, LDAP_OPT_DIAGNOSTIC_MESSAGE);
  const std::string text = ldap_err2string(result);
  return diagnostic.empty() ? text : text + " (" + printable(diagnostic, kLongestDiagnostic) + ")";
}

std::optional<Error> Connection::lost(int result) const {
  if (timed_out_) return Error(errors::LdapTooSlow{.server = server_.url()});
  if (result != LDAP_SERVER_DOWN && result != LDAP_TIMEOUT && result != LDAP_DECODING_ERROR) return std::nullopt;
  return Error(errors::LdapNoAnswer{.server = server_.url(), .cause = describe(result)});
}

Result<std::unique_ptr<Connection>> Connection::connect(const Server& server, const TimeLimits& limits) {
  TRY(Descriptor socket, connect_to_host(server, limits));
  const std::string url = server.url();
  Descriptor for_library(::fcntl(socket.get(), F_DUPFD_CLOEXEC, 0));
  if (for_library.get() < 0)
    return fail(errors::LdapNoAnswer{.server = url, .cause = std::system_category().message(errno)});
  std::unique_ptr<Connection> connection;
  try {
    connection.reset(new Connection(server, std::move(socket), limits));
  } catch (const std::system_error& no_thread) {
    return fail(errors::LdapNoAnswer{.server = url, .cause = no_thread.what()});
  }
  const std::lock_guard lock(setup_mutex());
  const int result = ldap_init_fd(for_library.get(), LDAP_PROTO_TCP, url.c_str(), &connection->handle_);
  if (result != LDAP_SUCCESS || connection->handle_ == nullptr)
    return fail(errors::LdapNoAnswer{.server = url, .cause = ldap_err2string(result)});
  for_library.release();
  // A new handle speaks version 2, and follows referrals without credentials.
  const int version = LDAP_VERSION3;
  ldap_set_option(connection->handle_, LDAP_OPT_PROTOCOL_VERSION, &version);
  ldap_set_option(connection->handle_, LDAP_OPT_REFERRALS, LDAP_OPT_OFF);
  ldap_set_option(connection->handle_, LDAP_OPT_RESTART, LDAP_OPT_ON);
  return connection;
}

// Each option is set, so that neither ldap.conf nor a variable such as LDAPTLS_REQCERT weakens the check.
Result<> Connection::start_tls(const Options& options, bool verify) {
  {
    const std::lock_guard lock(setup_mutex());
    const std::string ca_file = ca_file_of(options);
    const int require = verify ? LDAP_OPT_X_TLS_DEMAND : LDAP_OPT_X_TLS_NEVER;
    const int oldest = LDAP_OPT_X_TLS_PROTOCOL_TLS1_2, is_server = 0;
    const auto set = [&](int option, const void* value) {
      return ldap_set_option(handle_, option, value) == LDAP_OPT_SUCCESS;
    };
    if (text_option(handle_, LDAP_OPT_X_TLS_PACKAGE) == "GnuTLS")  // it ignores the oldest version
      set(LDAP_OPT_X_TLS_CIPHER_SUITE, "NORMAL:-VERS-TLS1.0:-VERS-TLS1.1");
    // The options have no effect before the last one.
    if (!set(LDAP_OPT_X_TLS_REQUIRE_CERT, &require) || !set(LDAP_OPT_X_TLS_PROTOCOL_MIN, &oldest) ||
        !set(LDAP_OPT_X_TLS_CACERTFILE, ca_file.c_str()) || !set(LDAP_OPT_X_TLS_NEWCTX, &is_server)) {
      return fail(errors::LdapCaFileUnusable{.file = ca_file});
    }
  }
  const int result =
      in_time([&] { return server_.ldaps ? ldap_install_tls(handle_) : ldap_start_tls_s(handle_, nullptr, nullptr); });
  if (timed_out_) return fail(errors::LdapTooSlow{.server = server_.url()});
  if (result == LDAP_SUCCESS && ldap_tls_inplace(handle_) != 0) return {};
  return fail(errors::LdapTlsFailed{.server = server_.url(), .cause = describe(result)});
}

Result<std::unique_ptr<Connection>> Connection::open(const Server& server, const Options& options,
                                                     const TimeLimits& limits, Wall now) {
  TRY(std::unique_ptr<Connection> connection, connect(server, limits));
  if (options.plain_text && !server.ldaps) return connection;
  const Result<> encrypted = connection->start_tls(options, true);
  if (encrypted) return connection;
  if (!encrypted.error().is<errors::LdapTlsFailed>()) return fail(encrypted.error());
  // With GnuTLS, libldap names no cause. A second handshake only fetches the certificate.
  const auto unverified = connect(server, limits);
  if (!unverified || !(*unverified)->start_tls(options, false)) return fail(encrypted.error());
  const std::optional<CertificateInfo> shown = (*unverified)->certificate();
  return fail(shown ? fault_of_certificate(server, *shown, now) : encrypted.error());
}

std::optional<CertificateInfo> Connection::certificate() const {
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
  if (dn.empty() || password.empty() || password.size() > kLongestPassword || password.contains('\0'))
    return fail(errors::LdapPasswordUnusable{});
  std::string bytes(password);
  berval credential{.bv_len = bytes.size(), .bv_val = bytes.data()};
  const int result = in_time(
      [&] { return ldap_sasl_bind_s(handle_, dn.c_str(), LDAP_SASL_SIMPLE, &credential, nullptr, nullptr, nullptr); });
  if (result == LDAP_SUCCESS) return {};
  if (result == LDAP_INVALID_CREDENTIALS)
    return fail(refusal_of_bind(text_option(handle_, LDAP_OPT_DIAGNOSTIC_MESSAGE)));
  // Other servers answer so for an account that is locked or has no password.
  if (result == LDAP_INAPPROPRIATE_AUTH || result == LDAP_UNWILLING_TO_PERFORM || result == LDAP_CONSTRAINT_VIOLATION)
    return fail(errors::LdapBindRefused{.cause = describe(result)});
  if (const auto error = lost(result)) return fail(*error);
  return fail(errors::LdapBindFailed{.server = server_.url(), .cause = describe(result)});
}

Result<std::vector<Entry>> Connection::search(const Query& query) {
  std::vector<std::string> names = query.attributes;
  if (names.empty()) names.emplace_back(LDAP_NO_ATTRS);
  std::vector<char*> pointers;
  pointers.reserve(names.size() + 1);
  for (std::string& name : names)
    pointers.push_back(name.data());
  pointers.push_back(nullptr);
  const int scope = query.only_base ? LDAP_SCOPE_BASE : LDAP_SCOPE_SUBTREE;
  LDAPMessage* answer = nullptr;
  const int result = in_time([&] {
    return ldap_search_ext_s(handle_, query.base.c_str(), scope, query.filter.c_str(), pointers.data(), 0, nullptr,
                             nullptr, nullptr, query.any_one ? 1 : 0, &answer);
  });
  const std::unique_ptr<LDAPMessage, decltype(&ldap_msgfree)> owned(answer, ldap_msgfree);
  const auto failed = [&](int code) -> Error {
    if (const auto error = lost(code)) return *error;
    return errors::LdapSearchFailed{.base = query.base, .server = server_.url(), .cause = describe(code)};
  };
  if (result != LDAP_SUCCESS && !(query.any_one && result == LDAP_SIZELIMIT_EXCEEDED)) return fail(failed(result));
  if (answer == nullptr) return fail(failed(LDAP_DECODING_ERROR));
  std::vector<Entry> entries;
  // This skips the references to other partitions.
  for (LDAPMessage* each = ldap_first_entry(handle_, answer); each != nullptr; each = ldap_next_entry(handle_, each)) {
    std::optional<Entry> entry = read_entry(handle_, each, query.attributes);
    if (!entry) return fail(failed(LDAP_DECODING_ERROR));
    entries.push_back(*std::move(entry));
  }
  return entries;
}

}  // namespace cc::ldap
