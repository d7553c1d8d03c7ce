// One connection to PostgreSQL. Inside src/server/archive, errors are exceptions of libpqxx; guarded() converts them to
// Errors at the border of the folder.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <stdexcept>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include <pqxx/pqxx>

#include "base/clock.h"
#include "base/result.h"
#include "server/archive/watchdog.h"

namespace cc::archive {

// A server of the settings.
struct Server {
  std::string host;
  std::uint16_t port = 5432;

  std::string to_string() const;
};
// Parses "db1,db2:5433,[::1]:5432"; `port` is the default. invalid_argument for an empty or invalid host.
Result<std::vector<Server>> parse_servers(std::string_view hosts, std::uint16_t port);

struct Access {
  std::string username, password, database;
  std::string sslmode = "prefer";  // as in libpq
  std::string root_certificate;    // a file, or empty
  int connect_timeout = 2;         // seconds
};

// The deadline for operations on a connection. After it, or when they are cancelled, the connection is closed.
struct Limit {
  Mono until;
  std::stop_token cancelled;
};

using Values = std::vector<std::string>;

// Keeps nothing in the session: settings, locks and cursors end with their transaction, and no statement is prepared.
// So a pooler may run each transaction on another connection to the server.
class Connection {
 public:
  // Throws an exception after at most two seconds.
  Connection(const Server& server, const Access& access);

  // Runs one statement, in the open transaction or in its own. `values` are $1, $2, … Names without a schema are those
  // of the schema config_center.
  pqxx::result run(const std::string& sql, const Values& values = {});
  // `how`: "REPEATABLE READ READ ONLY". The server ends the transaction if it is idle for five seconds.
  void begin(std::string_view how = "READ COMMITTED");
  // The same without a time limit, for a dump or a restore.
  void begin_long(std::string_view how = "READ COMMITTED");
  void commit();
  void rollback();

  // For an idle connection: whether the server has closed it or has announced that.
  bool ended() const;

  int socket() const { return connection_.sock(); }
  Mono opened() const { return opened_; }

 private:
  void begin_with(std::string_view how, std::string_view limits);
  pqxx::result execute(const std::string& sql, const Values& values);

  pqxx::connection connection_;
  std::unique_ptr<pqxx::nontransaction> session_;
  bool in_transaction_ = false;
  Mono opened_ = std::chrono::steady_clock::now();
};

// A PostgreSQL array as text, to pass the values of many rows.
class Array {
 public:
  void add(std::string_view text);
  void add(std::uint64_t number);
  void add_bytes(std::string_view bytes);  // of a bytea[]
  void add_null();
  std::string take() { return std::move(text_.append(1, '}')); }

 private:
  void separate();
  std::string text_ = "{";
};

// PostgreSQL accepts neither NUL nor invalid UTF-8: such characters are escaped.
std::string storable(std::string_view text);

struct PoolExhausted : std::runtime_error {
  explicit PoolExhausted(Error why) : std::runtime_error(why.message), error(std::move(why)) {}
  Error error;
};

// Converts an error of PostgreSQL or the network to an Error, with advice.
Error error_of(const std::exception& exception, const std::string& where);

// `errors`: why each server is not the primary.
Error no_primary(const std::vector<Error>& errors);

// Runs `body`, which returns a Result, and converts exceptions of libpqxx to Errors. `where`: the server.
template <class Body>
auto guarded(const std::string& where, Body&& body) -> decltype(body()) {
  try {
    return body();
  } catch (const std::exception& exception) {
    return fail(error_of(exception, where));
  }
}

}  // namespace cc::archive
