// One connection to PostgreSQL. Inside src/server/archive, errors are exceptions of libpqxx; catch_postgres_errors()
// converts them to Errors at the border of the directory.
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
#include "server/archive/archive.h"
#include "server/archive/socket_watchdog.h"

namespace cc::archive {

// The address of a configured server.
struct Endpoint {
  std::string host;
  std::uint16_t port = 5432;

  std::string to_string() const;
};
// Parses a list such as "db1,db2:5433,[::1]:5432". Fails with invalid_argument if a host is empty or invalid.
Result<std::vector<Endpoint>> parse_endpoints(std::string_view hosts, std::uint16_t default_port);

// The deadline for operations on a connection. After it, or when they are cancelled, the connection is closed.
struct CancellableDeadline {
  SteadyTime expires_at;
  std::stop_token stop_token;
};

using QueryParams = std::vector<std::string>;

// Keeps nothing in the session: settings, locks and cursors end with their transaction, and no statement is prepared.
// So a pooler may run each transaction on another connection to the server.
class Connection {
 public:
  // Blocks while connecting, for at most `timeout`. Throws on failure.
  Connection(const Endpoint& server, const ArchiveOptions& options,
             std::chrono::seconds timeout = std::chrono::seconds(2));

  // Runs one statement, in the open transaction or in its own. `params` are $1, $2, … Names without a schema are those
  // of the schema config_center.
  pqxx::result execute(const std::string& sql, const QueryParams& params = {});
  // Starts a transaction, for example as "REPEATABLE READ READ ONLY". The server aborts it after five idle seconds.
  void begin(std::string_view isolation_level = "READ COMMITTED");
  // Starts a transaction without a time limit, for a dump or a restore.
  void begin_without_timeout(std::string_view isolation_level = "READ COMMITTED");
  void commit();
  void rollback();

  // Returns true if the server has closed this idle connection, or has announced that it will.
  bool is_closed() const;

  int socket_fd() const { return connection_.sock(); }
  SteadyTime opened_at() const { return opened_at_; }

 private:
  void begin_transaction(std::string_view isolation_level, std::string_view timeout_settings);
  pqxx::result execute_raw(const std::string& sql, const QueryParams& params);

  pqxx::connection connection_;
  std::unique_ptr<pqxx::nontransaction> session_;
  bool in_transaction_ = false;
  SteadyTime opened_at_ = std::chrono::steady_clock::now();
};

// A PostgreSQL array as text, to pass the values of many rows.
class ArrayLiteralBuilder {
 public:
  void add(std::string_view text);
  void add(std::uint64_t number);
  void add_bytes(std::string_view bytes);  // of a bytea[]
  void add_null();
  std::string finish() { return std::move(text_.append(1, '}')); }

 private:
  void add_separator();
  std::string text_ = "{";
};

// PostgreSQL accepts neither NUL nor invalid UTF-8: such characters are escaped.
std::string escape_invalid_text(std::string_view text);

// Converts an error of PostgreSQL or the network to an Error, with advice.
Error exception_to_error(const std::exception& exception, const std::string& server_name);

// Combines `errors`, which explain for each server why it is not the primary.
Error no_primary_error(const std::vector<Error>& errors);

// Runs `operation`, which returns a Result, and converts libpqxx exceptions to Errors.
template <class Operation>
auto catch_postgres_errors(const std::string& server_name, Operation&& operation) -> decltype(operation()) {
  try {
    return operation();
  } catch (const std::exception& exception) {
    return fail(exception_to_error(exception, server_name));
  }
}

}  // namespace cc::archive
