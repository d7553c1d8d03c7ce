// One connection to a state file, with its prepared statements. Not thread-safe. Inside src/store/state, errors of
// SQLite are thrown as SQLite::Exception; catch_sqlite_errors() converts them to Errors at the border of the directory.
#pragma once

#include <concepts>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>

#include <SQLiteCpp/Database.h>
#include <SQLiteCpp/Exception.h>
#include <SQLiteCpp/Statement.h>

#include "base/clock.h"
#include "base/result.h"
#include "base/system/file.h"
#include "store/state/sqlite/deferred_writes.h"
#include "store/state/sqlite/errors.h"

namespace cc::state {

inline std::int64_t to_unix_ms(Timestamp time) {
  return time.time_since_epoch().count();
}
inline Timestamp from_unix_ms(std::int64_t milliseconds) {
  return Timestamp(std::chrono::milliseconds(milliseconds));
}

// The rows of a cached statement. The destructor resets the statement for its next use.
class RowCursor {
 public:
  explicit RowCursor(SQLite::Statement& statement) : statement_(&statement) {}
  RowCursor(RowCursor&& other) noexcept : statement_(std::exchange(other.statement_, nullptr)) {}
  RowCursor& operator=(RowCursor&&) = delete;
  ~RowCursor() {
    if (statement_ != nullptr) statement_->tryReset();
  }

  bool next() { return statement_->executeStep(); }

  std::int64_t get_int(int column) const { return statement_->getColumn(column).getInt64(); }
  std::uint64_t get_uint(int column) const { return static_cast<std::uint64_t>(get_int(column)); }
  bool get_bool(int column) const { return get_int(column) != 0; }
  Timestamp get_timestamp(int column) const { return from_unix_ms(get_int(column)); }
  bool is_null(int column) const { return statement_->getColumn(column).isNull(); }
  std::string_view get_string_view(int column) const {  // valid until next(); text or bytes
    const SQLite::Column value = statement_->getColumn(column);
    const auto* bytes = static_cast<const char*>(value.getBlob());
    return bytes == nullptr ? std::string_view() : std::string_view(bytes, static_cast<std::size_t>(value.getBytes()));
  }
  std::string get_string(int column) const { return std::string(get_string_view(column)); }
  int column_count() const { return statement_->getColumnCount(); }

 private:
  SQLite::Statement* statement_;
};

class Database {
 public:
  enum class OpenMode {
    write,       // creates the file when there is none
    checkpoint,  // only copies the write-ahead log, and does not wait for the writer's transaction when it is opened
    read,
  };
  Database(const Path& file, OpenMode open_mode);

  // Runs a query. `sql` must be a literal, because its address identifies the prepared statement. Each literal can only
  // be used once at a time.
  template <std::size_t N, class... Values>
  [[nodiscard]] RowCursor query(const char (&sql)[N], const Values&... values) {
    SQLite::Statement& statement = cached_statement(sql);
    RowCursor rows(statement);
    int index = 0;
    (bind_copy(statement, ++index, values), ...);
    return rows;
  }
  // The number in the first row; 0 if there is no row.
  template <std::size_t N>
  [[nodiscard]] std::uint64_t query_uint(const char (&sql)[N]) {
    RowCursor rows = query(sql);
    return rows.next() ? rows.get_uint(0) : 0;
  }
  // Runs a change, and returns the number of changed rows.
  template <std::size_t N, class... Values>
  int execute(const char (&sql)[N], const Values&... values) {
    SQLite::Statement& statement = cached_statement(sql);
    const RowCursor reset_after(statement);
    int index = 0;
    (bind_no_copy(statement, ++index, values), ...);
    return statement.exec();
  }
  // A statement whose text is not a literal.
  [[nodiscard]] SQLite::Statement prepare(const std::string& sql) {
    deferred_writes_.flush_referenced_tables(sql);
    return {database_, sql};
  }
  // Runs any number of statements without values.
  void execute_script(const std::string& sql) {
    deferred_writes_.flush_all();
    database_.exec(sql);
  }

  // In a transaction, these two writes are deferred until a statement names the table, or until execute_script(), which
  // includes COMMIT. Then their errors are thrown. The parameters are those of DeferredWrites.
  void defer_insert(std::string_view table, std::initializer_list<ColumnValue> row);
  void defer_update(std::string_view table, std::string_view sql, const std::string& row_key,
                    std::initializer_list<std::uint64_t> values);
  // Undoes the transaction, if there is one, including its deferred writes.
  void roll_back();

  bool in_transaction() const;
  sqlite3* handle() const { return database_.getHandle(); }

 private:
  SQLite::Statement& cached_statement(const char* sql);
  bool is_writing() const;

  template <std::integral Number>
  static void bind_copy(SQLite::Statement& statement, int index, Number value) {
    statement.bind(index, static_cast<std::int64_t>(value));
  }
  static void bind_copy(SQLite::Statement& statement, int index, const std::string& value) {
    statement.bind(index, value);
  }
  template <std::integral Number>
  static void bind_no_copy(SQLite::Statement& statement, int index, Number value) {
    statement.bind(index, static_cast<std::int64_t>(value));
  }
  static void bind_no_copy(SQLite::Statement& statement, int index, const std::string& value) {
    statement.bindNoCopy(index, value);
  }
  static void bind_no_copy(SQLite::Statement& statement, int index, const Blob& value) {
    statement.bindNoCopy(index, value.bytes.empty() ? "" : value.bytes.data(), static_cast<int>(value.bytes.size()));
  }
  template <class Number>
  static void bind_no_copy(SQLite::Statement& statement, int index, const std::optional<Number>& value) {
    if (value) {
      bind_no_copy(statement, index, *value);
    } else {
      statement.bind(index);
    }
  }

  SQLite::Database database_;
  std::unordered_map<const char*, SQLite::Statement> statement_cache_;
  DeferredWrites deferred_writes_{handle()};
};

// Converts an error of SQLite to one of our codes, with advice.
Error sqlite_exception_to_error(const SQLite::Exception& exception, const Path& file);

// Runs `operation`, which returns a Result, and converts exceptions of SQLite to Errors.
template <class Operation>
auto catch_sqlite_errors(const Path& file, Operation&& operation) -> decltype(operation()) {
  try {
    return operation();
  } catch (const SQLite::Exception& exception) {
    return fail(sqlite_exception_to_error(exception, file));
  } catch (const std::bad_alloc&) {
    return fail(errors::StateOutOfMemory{.file = file.string()});
  }
}

}  // namespace cc::state
