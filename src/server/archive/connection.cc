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
std::string quoted_for_libpq(std::string_view value) {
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
constexpr std::string_view kShortLimits =
    "SET LOCAL idle_in_transaction_session_timeout = '5s'; SET LOCAL lock_timeout = '10s'; "
    "SET LOCAL tcp_user_timeout = '5s'";
// Overrides the limits that the role or the database may have.
constexpr std::string_view kLongLimits =
    "SET LOCAL idle_in_transaction_session_timeout = 0; SET LOCAL lock_timeout = '30s'; "
    "SET LOCAL statement_timeout = 0";
constexpr int kWithTransactionTimeout = 170000;  // the first version of PostgreSQL that has this setting

std::string libpq_parameters(const Server& server, const Access& access) {
  std::string words = fmt::format(
      "host={} port={} user={} dbname={} sslmode={} application_name=config-center client_encoding=UTF8 "
      "connect_timeout={} tcp_user_timeout=5000 keepalives_idle=5 keepalives_interval=2 keepalives_count=3",
      quoted_for_libpq(server.host), server.port, quoted_for_libpq(access.username), quoted_for_libpq(access.database),
      quoted_for_libpq(access.sslmode), access.connect_timeout);
  if (!access.root_certificate.empty()) words += " sslrootcert=" + quoted_for_libpq(access.root_certificate);
  if (!access.password.empty()) words += " password=" + quoted_for_libpq(access.password);
  return words;
}

// Messages of libpq have line breaks, and repeat the error for each address.
std::string one_line(std::string_view text) {
  std::string line;
  for (const std::string_view part : split(text, '\n')) {
    if (trim(part).empty()) continue;
    if (!line.empty()) line += "; ";
    line += trim(part);
  }
  return line;
}

}  // namespace

std::string Server::to_string() const {
  return host_and_port(host, port);
}

Result<std::vector<Server>> parse_servers(std::string_view hosts, std::uint16_t port) {
  std::vector<Server> servers;
  for (const std::string_view part : split(hosts, ',')) {
    const std::string_view text = trim(part);
    if (text.empty()) return fail(errors::DatabaseHostEmpty{});
    Server server{.host = std::string(text), .port = port};
    const bool bare_ipv6 = std::ranges::count(text, ':') > 1 && !text.starts_with('[');
    if (text.contains(':') && !bare_ipv6) {
      TRY(const HostAndPort given, parse_host_and_port(text));
      server = {.host = given.host, .port = given.port};
    }
    servers.push_back(std::move(server));
  }
  return servers;
}

Connection::Connection(const Server& server, const Access& access) : connection_(libpq_parameters(server, access)) {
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

pqxx::result Connection::run(const std::string& sql, const Values& values) {
  if (in_transaction_) return execute(sql, values);
  begin();
  pqxx::result result = execute(sql, values);
  commit();
  return result;
}

pqxx::result Connection::execute(const std::string& sql, const Values& values) {
  if (values.empty()) return session_->exec(sql);
#if PQXX_VERSION_MAJOR < 7
  return session_->exec_params(sql, pqxx::prepare::make_dynamic_params(values));
#else
  pqxx::params all;
  all.append_multi(values);
  return session_->exec(sql, all);
#endif
}

void Connection::begin_with(std::string_view how, std::string_view limits) {
  execute(fmt::format("BEGIN ISOLATION LEVEL {}; {}; {}", how, kTransactionSettings, limits), {});
  in_transaction_ = true;
}

void Connection::begin(std::string_view how) {
  begin_with(how, kShortLimits);
}

void Connection::begin_long(std::string_view how) {
  begin_with(how, kLongLimits);
  if (connection_.server_version() >= kWithTransactionTimeout) run("SET LOCAL transaction_timeout = 0");
}

void Connection::commit() {
  in_transaction_ = false;
  execute("COMMIT", {});
}

void Connection::rollback() {
  in_transaction_ = false;
  execute("ROLLBACK", {});
}

// An idle server sends only the end of the connection and changes of its settings. In both cases a new connection is
// fine.
bool Connection::ended() const {
  ::pollfd one{.fd = socket(), .events = POLLIN | POLLRDHUP, .revents = 0};
  return ::poll(&one, 1, 0) != 0;
}

void Array::separate() {
  if (text_.size() > 1) text_ += ',';
}

void Array::add(std::string_view text) {
  separate();
  text_ += '"';
  for (const char c : text) {
    if (c == '"' || c == '\\') text_ += '\\';
    text_ += c;
  }
  text_ += '"';
}

void Array::add(std::uint64_t number) {
  separate();
  text_ += std::to_string(number);
}

void Array::add_bytes(std::string_view bytes) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  separate();
  text_ += R"("\\x)";
  for (const char c : bytes) {
    const auto byte = static_cast<unsigned char>(c);
    text_ += kDigits[byte >> 4];
    text_ += kDigits[byte & 15];
  }
  text_ += '"';
}

void Array::add_null() {
  separate();
  text_ += "NULL";
}

std::string storable(std::string_view text) {
  if (!text.contains('\0') && find_invalid_utf8(text) == std::string_view::npos) return std::string(text);
  return printable(text);
}

Error no_primary(const std::vector<Error>& errors) {
  Error error =
      errors::ArchivePrimaryUnreachable{.cause = errors.empty() ? ErrorValue("") : ErrorValue(errors.front())};
  for (std::size_t i = 1; i < errors.size(); ++i)
    error = std::move(error).with_advice(errors::AfterSemicolon{.text = errors[i]});
  return error;
}

Error error_of(const std::exception& exception, const std::string& where) {
  const auto said = [&](Code code, const std::optional<Phrase>& advice = {}) {
    Error error = errors::DatabaseFailed{.server = where, .cause = one_line(exception.what())};
    error.code = code;
    return advice ? std::move(error).with_advice(*advice) : std::move(error);
  };
  if (dynamic_cast<const std::bad_alloc*>(&exception) != nullptr)
    return errors::DatabaseConnectionNoMemory{.server = where};
  if (const auto* full = dynamic_cast<const PoolExhausted*>(&exception)) return full->error;
  if (dynamic_cast<const pqxx::broken_connection*>(&exception) != nullptr) {
    const std::string_view what = exception.what();
    if (what.contains("authentication failed") || what.contains("no password supplied"))
      return said(Code::permission_denied, errors::DatabaseLoginAdvice{});
    if (what.contains("database") && what.contains("does not exist"))
      return said(Code::unavailable, errors::DatabaseMissingAdvice{});
    return said(Code::unavailable);
  }
  // libpqxx 6 gives these two no SQLSTATE.
  if (dynamic_cast<const pqxx::insufficient_privilege*>(&exception) != nullptr) {
    return said(Code::permission_denied, errors::DatabasePrivilegeAdvice{});
  }
  if (dynamic_cast<const pqxx::transaction_rollback*>(&exception) != nullptr) return said(Code::unavailable);
  if (const auto* sql = dynamic_cast<const pqxx::sql_error*>(&exception)) {
    const std::string& state = sql->sqlstate();
    if (state == "53100") return said(Code::unavailable, errors::DatabaseDiskAdvice{});
    if (state == "25006") return said(Code::unavailable, errors::DatabaseReplicaAdvice{});
    if (state == "57014" || state == "55P03") return said(Code::timeout);
    constexpr std::array<std::string_view, 4> kPassing{"08", "40", "53", "57"};  // classes: connection, rollback, …
    if (std::ranges::any_of(kPassing, [&](std::string_view each) { return state.starts_with(each); }))
      return said(Code::unavailable);
  }
  return said(Code::internal);
}

}  // namespace cc::archive
