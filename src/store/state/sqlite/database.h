// A thin wrapper around SQLite. Within src/store/state, SQLite errors are thrown as SQLite::Exception, and our own
// mistakes as InvariantViolation. The public entry points convert both to Errors with catch_sqlite_errors().
#pragma once

#include <concepts>
#include <cstdint>
#include <functional>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include <SQLiteCpp/Database.h>
#include <SQLiteCpp/Exception.h>
#include <SQLiteCpp/Statement.h>

#include "base/clock.h"
#include "base/result.h"
#include "base/system/file.h"
#include "store/state/sqlite/deferred_writes.h"
#include "store/state/sqlite/errors.h"

namespace cc::state {

// Thrown if rows that were read from intact pages contradict each other, or cannot be parsed. Unlike a fault of the
// disk, this happens on every node that has the same rows. The message must not contain the content of a config.
class InvariantViolation : public std::logic_error {
 public:
  using std::logic_error::logic_error;
};

inline std::int64_t to_unix_ms(Timestamp time) {
  return time.time_since_epoch().count();
}
inline Timestamp from_unix_ms(std::int64_t milliseconds) {
  return Timestamp(std::chrono::milliseconds(milliseconds));
}

// Iterates over the rows of a statement, which must outlive the cursor. The destructor resets the statement for reuse.
class RowCursor {
 public:
  explicit RowCursor(SQLite::Statement& statement) : statement_(&statement) {}
  RowCursor(RowCursor&& other) noexcept : statement_(std::exchange(other.statement_, nullptr)) {}
  RowCursor& operator=(RowCursor&&) = delete;
  ~RowCursor() {
    if (statement_ != nullptr) statement_->tryReset();
  }

  // Advances to the next row, or to the first on the first call. Returns false at the end.
  bool next() { return statement_->executeStep(); }

  std::int64_t get_int(int column) const { return statement_->getColumn(column).getInt64(); }
  std::uint64_t get_uint(int column) const { return static_cast<std::uint64_t>(get_int(column)); }
  bool get_bool(int column) const { return get_int(column) != 0; }
  Timestamp get_timestamp(int column) const { return from_unix_ms(get_int(column)); }
  bool is_null(int column) const { return statement_->getColumn(column).isNull(); }
  // Returns a TEXT or BLOB value, or "" for NULL. The view is valid until next() or the cursor's destruction.
  std::string_view get_string_view(int column) const {
    const SQLite::Column value = statement_->getColumn(column);
    const auto* bytes = static_cast<const char*>(value.getBlob());
    return bytes == nullptr ? std::string_view() : std::string_view(bytes, static_cast<std::size_t>(value.getBytes()));
  }
  std::string get_string(int column) const { return std::string(get_string_view(column)); }
  int column_count() const { return statement_->getColumnCount(); }

 private:
  SQLite::Statement* statement_;
};

// One connection with its cache of prepared statements. Not thread-safe. Calls block on disk I/O.
class Database {
 public:
  enum class OpenMode {
    write,       // creates the file when there is none
    checkpoint,  // only for checkpoints; opening does not wait for the writer's transaction
    read,
  };
  Database(const Path& file, OpenMode open_mode);

  // Runs a query with copies of `values` as its parameters. `sql` must be a literal, because its address is the key of
  // the statement cache. For the same reason, only one cursor per literal may be open at a time.
  template <std::size_t N, class... Values>
  [[nodiscard]] RowCursor query(const char (&sql)[N], const Values&... values) {
    SQLite::Statement& statement = cached_statement(sql);
    RowCursor rows(statement);
    int index = 0;
    (bind_copy(statement, ++index, values), ...);
    return rows;
  }
  // Returns true if the query has a row.
  template <std::size_t N>
  [[nodiscard]] bool has_row(const char (&sql)[N], const auto&... values) {
    return query(sql, values...).next();
  }
  // These two return the first column of the first row, or 0 and "" if there is no row.
  template <std::size_t N>
  [[nodiscard]] std::uint64_t query_uint(const char (&sql)[N], const auto&... values) {
    RowCursor rows = query(sql, values...);
    return rows.next() ? rows.get_uint(0) : 0;
  }
  template <std::size_t N>
  [[nodiscard]] std::string query_string(const char (&sql)[N], const auto&... values) {
    RowCursor rows = query(sql, values...);
    return rows.next() ? rows.get_string(0) : std::string();
  }
  // Returns the first column of all rows, in a container of strings or unsigned integers.
  template <class Container = std::vector<std::string>, std::size_t N>
  [[nodiscard]] Container query_column(const char (&sql)[N], const auto&... values) {
    Container column;
    for (RowCursor rows = query(sql, values...); rows.next();) {
      if constexpr (std::integral<typename Container::value_type>) {
        column.insert(column.end(), rows.get_uint(0));
      } else {
        column.insert(column.end(), rows.get_string(0));
      }
    }
    return column;
  }
  // Runs a write and returns the number of changed rows. `sql` must be a literal, as for query().
  template <std::size_t N, class... Values>
  int execute(const char (&sql)[N], const Values&... values) {
    notify_before_write();
    SQLite::Statement& statement = cached_statement(sql);
    const RowCursor reset_after(statement);
    int index = 0;
    (bind_no_copy(statement, ++index, values), ...);
    return statement.exec();
  }
  // Prepares an uncached statement, for SQL that is built at run time.
  [[nodiscard]] SQLite::Statement prepare(const std::string& sql) {
    deferred_writes_.flush_referenced_tables(sql);
    return {database_, sql};
  }
  // Runs any number of statements that have no parameters.
  void execute_script(const std::string& sql) {
    deferred_writes_.flush_all();
    database_.exec(sql);
  }

  // In a write transaction, these two are buffered until a statement names the table or execute_script() runs, which
  // includes COMMIT. That later call may throw their errors. See DeferredWrites for the parameters.
  void defer_insert(std::string_view table, std::initializer_list<ColumnValue> row);
  void defer_update(std::string_view table, std::string_view sql, const std::string& row_key,
                    std::initializer_list<std::uint64_t> values);
  // Undoes the transaction, if there is one, including its deferred writes.
  void roll_back();

  // `callback` runs before each execute() and deferred write, and may throw. An empty one ends that.
  void set_before_write(std::function<void()> callback) { before_write_ = std::move(callback); }

  bool in_transaction() const;
  sqlite3* handle() const { return database_.getHandle(); }

 private:
  SQLite::Statement& cached_statement(const char* sql);
  bool is_writing() const;
  void notify_before_write() const {
    if (before_write_) before_write_();
  }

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
  std::function<void()> before_write_;
};

// Returns true if the exception comes from this node's disk, memory or operating system, so that other nodes may not
// see it. Any other exception follows from the command and the rows alone.
bool is_local_failure(const std::exception& exception);

// Converts an SQLite exception to an Error that includes advice for the operator.
Error sqlite_exception_to_error(const SQLite::Exception& exception, const Path& file);

// Runs `operation`, which returns a Result, and converts the exceptions of this layer and std::bad_alloc to Errors.
template <class Operation>
auto catch_sqlite_errors(const Path& file, Operation&& operation) -> decltype(operation()) {
  try {
    return operation();
  } catch (const SQLite::Exception& exception) {
    return fail(sqlite_exception_to_error(exception, file));
  } catch (const InvariantViolation& violation) {
    return fail(errors::StateInconsistent{.cause = std::string_view(violation.what())});
  } catch (const std::bad_alloc&) {
    return fail(errors::StateOutOfMemory{.file = file.string()});
  }
}

}  // namespace cc::state
