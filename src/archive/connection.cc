#include "archive/connection.h"

#include <poll.h>

#include <algorithm>
#include <array>
#include <new>

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/system/host_port.h"
#include "base/text/text.h"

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

// A leader that hangs during a batch, or whose machine has failed, must not lock the position forever. A session that
// waits for a lock does not notice that the node has closed the connection, so this time is limited, too: longer than
// the node waits for a batch.
constexpr std::string_view kEndsOfSessions =
    "-c idle_in_transaction_session_timeout=5s -c lock_timeout=10s -c tcp_keepalives_idle=5 "
    "-c tcp_keepalives_interval=2 -c tcp_keepalives_count=3 -c tcp_user_timeout=5s";

std::string session_parameters(const Server& server, const Access& access) {
  std::string words =
      libpq_parameters(server, access) +
      fmt::format(" client_encoding=UTF8 options='-c search_path=config_center -c TimeZone=UTC {}'", kEndsOfSessions);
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
    if (text.empty()) return fail(Code::invalid_argument, "a host between two commas is empty");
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

std::string libpq_parameters(const Server& server, const Access& access) {
  std::string words = fmt::format(
      "host={} port={} user={} dbname={} sslmode={} application_name=config-center connect_timeout={} "
      "tcp_user_timeout=5000 keepalives_idle=5 keepalives_interval=2 keepalives_count=3",
      quoted_for_libpq(server.host), server.port, quoted_for_libpq(access.username), quoted_for_libpq(access.database),
      quoted_for_libpq(access.sslmode), access.connect_timeout);
  if (!access.root_certificate.empty()) words += " sslrootcert=" + quoted_for_libpq(access.root_certificate);
  return words;
}

Connection::Connection(const Server& server, const Access& access) : connection_(session_parameters(server, access)) {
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
  if (values.empty()) return session_->exec(sql);
#if PQXX_VERSION_MAJOR < 7
  return session_->exec_params(sql, pqxx::prepare::make_dynamic_params(values));
#else
  pqxx::params all;
  all.append_multi(values);
  return session_->exec(sql, all);
#endif
}

void Connection::begin(const std::string& how) {
  run(how.empty() ? "BEGIN" : "BEGIN ISOLATION LEVEL " + how);
}

void Connection::commit() {
  run("COMMIT");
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

Error error_of(const std::exception& exception, const std::string& where) {
  const auto said = [&](Code code, std::string_view advice = {}) -> Error {
    return {code, fmt::format("PostgreSQL at {}: {}{}", where, one_line(exception.what()), advice)};
  };
  if (dynamic_cast<const std::bad_alloc*>(&exception) != nullptr)
    return {Code::exhausted, "not enough memory for the connection to PostgreSQL at " + where};
  if (dynamic_cast<const PoolExhausted*>(&exception) != nullptr) return {Code::exhausted, exception.what()};
  if (dynamic_cast<const pqxx::broken_connection*>(&exception) != nullptr) {
    const std::string_view what = exception.what();
    if (what.contains("password authentication failed") || what.contains("no password supplied"))
      return said(Code::permission_denied, ": check database.username, database.password and pg_hba.conf");
    if (what.contains("database") && what.contains("does not exist"))
      return said(Code::unavailable, ": create it (CREATE DATABASE), or correct database.database");
    return said(Code::unavailable);
  }
  if (const auto* sql = dynamic_cast<const pqxx::sql_error*>(&exception)) {
    const std::string& state = sql->sqlstate();
    if (state == "53100") return said(Code::unavailable, ": free some space on the disk of the database");
    if (state == "25006") return said(Code::unavailable, ": the server is not a primary");
    if (state == "42501")
      return said(Code::permission_denied,
                  ": the user of database.username must own the database, or have CREATE on it");
    if (state == "57014" || state == "55P03") return said(Code::timeout);
    constexpr std::array<std::string_view, 4> kPassing{"08", "40", "53", "57"};  // classes: connection, rollback, …
    if (std::ranges::any_of(kPassing, [&](std::string_view each) { return state.starts_with(each); }))
      return said(Code::unavailable);
  }
  return said(Code::internal);
}

}  // namespace cc::archive
