#include "server/archive/connection.h"

#include <poll.h>

#include <algorithm>
#include <array>
#include <new>

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/errors.h"
#include "base/system/host_port.h"
#include "base/text/text.h"
#include "server/archive/errors.h"

namespace cc::archive {
namespace {

// Quotes a value for libpq: backslashes before quotes and backslashes.
std::string quote_libpq_value(std::string_view value) {
  std::string text = "'";
  for (const char c : value) {
    if (c == '\'' || c == '\\') text += '\\';
    text += c;
  }
  return text + "'";
}

// Each transaction sets these itself: poolers refuse or drop the startup parameter `options`, and share what a session
// sets with other clients. The keepalives release the locks of a node whose machine has failed.
constexpr std::string_view kTransactionSettings =
    "SET LOCAL search_path = config_center; SET LOCAL tcp_keepalives_idle = 5; SET LOCAL tcp_keepalives_interval = 2; "
    "SET LOCAL tcp_keepalives_count = 3";
// A leader that hangs during a batch must not lock the position forever. A session that waits for a lock does not
// notice that the node has closed the connection, so this time is limited, too: longer than the node waits for a batch.
constexpr std::string_view kShortTimeouts =
    "SET LOCAL idle_in_transaction_session_timeout = '5s'; SET LOCAL lock_timeout = '10s'; "
    "SET LOCAL tcp_user_timeout = '5s'";
// Overrides the limits that the role or the database may have.
constexpr std::string_view kLongTimeouts =
    "SET LOCAL idle_in_transaction_session_timeout = 0; SET LOCAL lock_timeout = '30s'; "
    "SET LOCAL statement_timeout = 0";
constexpr int kMinVersionWithTransactionTimeout = 170000;  // the first version of PostgreSQL that has this setting

std::string build_connection_string(const Endpoint& server, const ArchiveOptions& options,
                                    std::chrono::seconds timeout) {
  std::string conninfo = fmt::format(
      "host={} port={} user={} dbname={} sslmode={} application_name=config-center client_encoding=UTF8 "
      "connect_timeout={} tcp_user_timeout=5000 keepalives_idle=5 keepalives_interval=2 keepalives_count=3",
      quote_libpq_value(server.host), server.port, quote_libpq_value(options.username),
      quote_libpq_value(options.database), quote_libpq_value(options.ssl_mode), timeout.count());
  if (!options.ca_file.empty()) conninfo += " sslrootcert=" + quote_libpq_value(options.ca_file);
  if (!options.password.empty()) conninfo += " password=" + quote_libpq_value(options.password);
  return conninfo;
}

// Messages of libpq have line breaks, and repeat the error for each address.
std::string to_single_line(std::string_view text) {
  std::string line;
  for (const std::string_view part : split(text, '\n')) {
    if (trim(part).empty()) continue;
    if (!line.empty()) line += "; ";
    line += trim(part);
  }
  return line;
}

}  // namespace

std::string Endpoint::to_string() const {
  return format_host_and_port(host, port);
}

Result<std::vector<Endpoint>> parse_endpoints(std::string_view hosts, std::uint16_t default_port) {
  std::vector<Endpoint> servers;
  for (const std::string_view part : split(hosts, ',')) {
    const std::string_view text = trim(part);
    if (text.empty()) return fail(errors::DatabaseHostEmpty{});
    Endpoint server{.host = std::string(text), .port = default_port};
    const bool bare_ipv6 = std::ranges::count(text, ':') > 1 && !text.starts_with('[');
    if (text.contains(':') && !bare_ipv6) {
      TRY(const HostAndPort parsed, parse_host_and_port(text));
      server = {.host = parsed.host, .port = parsed.port};
    }
    servers.push_back(std::move(server));
  }
  return servers;
}

Connection::Connection(const Endpoint& server, const ArchiveOptions& options, std::chrono::seconds timeout)
    : connection_(build_connection_string(server, options, timeout)) {
#if PQXX_VERSION_MAJOR < 7
  // Otherwise libpqxx reconnects by itself, and a transaction would continue on another connection. Deprecated since
  // version 7, which no longer reconnects.
#pragma clang diagnostic push
#pragma clang diagnostic ignored "-Wdeprecated-declarations"
  connection_.inhibit_reactivation(true);
#pragma clang diagnostic pop
#endif
  session_ = std::make_unique<pqxx::nontransaction>(connection_);
}

pqxx::result Connection::execute(const std::string& sql, const QueryParams& params) {
  if (in_transaction_) return execute_raw(sql, params);
  begin();
  pqxx::result result = execute_raw(sql, params);
  commit();
  return result;
}

pqxx::result Connection::execute_raw(const std::string& sql, const QueryParams& params) {
  if (params.empty()) return session_->exec(sql);
#if PQXX_VERSION_MAJOR < 7
  return session_->exec_params(sql, pqxx::prepare::make_dynamic_params(params));
#else
  pqxx::params all;
  all.append_multi(params);
  return session_->exec(sql, all);
#endif
}

void Connection::begin_transaction(std::string_view isolation_level, std::string_view timeout_settings) {
  execute_raw(fmt::format("BEGIN ISOLATION LEVEL {}; {}; {}", isolation_level, kTransactionSettings, timeout_settings),
              {});
  in_transaction_ = true;
}

void Connection::begin(std::string_view isolation_level) {
  begin_transaction(isolation_level, kShortTimeouts);
}

void Connection::begin_without_timeout(std::string_view isolation_level) {
  begin_transaction(isolation_level, kLongTimeouts);
  if (connection_.server_version() >= kMinVersionWithTransactionTimeout) execute("SET LOCAL transaction_timeout = 0");
}

void Connection::commit() {
  in_transaction_ = false;
  execute_raw("COMMIT", {});
}

void Connection::rollback() {
  in_transaction_ = false;
  execute_raw("ROLLBACK", {});
}

// An idle server sends only the end of the connection and changes of its settings. In both cases a new connection is
// fine.
bool Connection::is_closed() const {
  ::pollfd poll_fd{.fd = socket_fd(), .events = POLLIN | POLLRDHUP, .revents = 0};
  return ::poll(&poll_fd, 1, 0) != 0;
}

void ArrayLiteralBuilder::add_separator() {
  if (text_.size() > 1) text_ += ',';
}

void ArrayLiteralBuilder::add(std::string_view text) {
  add_separator();
  text_ += '"';
  for (const char c : text) {
    if (c == '"' || c == '\\') text_ += '\\';
    text_ += c;
  }
  text_ += '"';
}

void ArrayLiteralBuilder::add(std::uint64_t number) {
  add_separator();
  text_ += std::to_string(number);
}

void ArrayLiteralBuilder::add_bytes(std::string_view bytes) {
  add_separator();
  text_ += R"("\\x)";
  text_ += to_hex(bytes);
  text_ += '"';
}

void ArrayLiteralBuilder::add_null() {
  add_separator();
  text_ += "NULL";
}

std::string escape_invalid_text(std::string_view text) {
  if (!text.contains('\0') && find_invalid_utf8(text) == std::string_view::npos) return std::string(text);
  return escape_unprintable(text);
}

Error no_primary_error(const std::vector<Error>& errors) {
  Error error =
      errors::ArchivePrimaryUnreachable{.cause = errors.empty() ? MessageArg("") : MessageArg(errors.front())};
  for (std::size_t i = 1; i < errors.size(); ++i)
    error = std::move(error).with_advice(errors::AfterSemicolon{.text = errors[i]});
  return error;
}

Error exception_to_error(const std::exception& exception, const std::string& server_name) {
  const auto make_error = [&](Code code, const std::optional<LocalizedMessage>& advice = {}) {
    Error error = errors::DatabaseFailed{.server = server_name, .cause = to_single_line(exception.what())};
    error.code = code;
    return advice ? std::move(error).with_advice(*advice) : std::move(error);
  };
  if (dynamic_cast<const std::bad_alloc*>(&exception) != nullptr)
    return errors::DatabaseConnectionNoMemory{.server = server_name};
  if (dynamic_cast<const pqxx::broken_connection*>(&exception) != nullptr) {
    const std::string_view message = exception.what();
    if (message.contains("authentication failed") || message.contains("no password supplied"))
      return make_error(Code::permission_denied, errors::DatabaseLoginAdvice{});
    if (message.contains("database") && message.contains("does not exist"))
      return make_error(Code::unavailable, errors::DatabaseMissingAdvice{});
    return make_error(Code::unavailable);
  }
  // libpqxx 6 gives these two no SQLSTATE.
  if (dynamic_cast<const pqxx::insufficient_privilege*>(&exception) != nullptr) {
    return make_error(Code::permission_denied, errors::DatabasePrivilegeAdvice{});
  }
  if (dynamic_cast<const pqxx::transaction_rollback*>(&exception) != nullptr) return make_error(Code::unavailable);
  if (const auto* sql = dynamic_cast<const pqxx::sql_error*>(&exception)) {
    const std::string& state = sql->sqlstate();
    if (state == "53100") return make_error(Code::unavailable, errors::DatabaseDiskAdvice{});
    if (state == "25006") return make_error(Code::unavailable, errors::DatabaseReplicaAdvice{});
    if (state == "57014" || state == "55P03") return make_error(Code::timeout);
    // Classes: connection, rollback, ….
    constexpr std::array<std::string_view, 4> kTransientClasses{"08", "40", "53", "57"};
    if (std::ranges::any_of(kTransientClasses, [&](std::string_view prefix) { return state.starts_with(prefix); }))
      return make_error(Code::unavailable);
  }
  return make_error(Code::internal);
}

}  // namespace cc::archive
