// One connection to a state file, with its prepared statements. Not thread-safe. Inside src/store/state, errors of
// SQLite are thrown as SQLite::Exception; guarded() converts them to Errors at the border of the folder.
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

inline std::int64_t milliseconds(Wall time) {
  return time.time_since_epoch().count();
}
inline Wall wall(std::int64_t milliseconds) {
  return Wall(std::chrono::milliseconds(milliseconds));
}

// The rows of a cached statement. The destructor resets the statement for its next use.
class Rows {
 public:
  explicit Rows(SQLite::Statement& statement) : statement_(&statement) {}
  Rows(Rows&& other) noexcept : statement_(std::exchange(other.statement_, nullptr)) {}
  Rows& operator=(Rows&&) = delete;
  ~Rows() {
    if (statement_ != nullptr) statement_->tryReset();
  }

  bool next() { return statement_->executeStep(); }

  std::int64_t integer(int column) const { return statement_->getColumn(column).getInt64(); }
  std::uint64_t number(int column) const { return static_cast<std::uint64_t>(integer(column)); }
  bool flag(int column) const { return integer(column) != 0; }
  Wall time(int column) const { return wall(integer(column)); }
  bool null(int column) const { return statement_->getColumn(column).isNull(); }
  std::string_view view(int column) const {  // valid until next(); text or bytes
    const SQLite::Column value = statement_->getColumn(column);
    const auto* bytes = static_cast<const char*>(value.getBlob());
    return bytes == nullptr ? std::string_view() : std::string_view(bytes, static_cast<std::size_t>(value.getBytes()));
  }
  std::string text(int column) const { return std::string(view(column)); }
  int columns() const { return statement_->getColumnCount(); }

 private:
  SQLite::Statement* statement_;
};

class Database {
 public:
  enum class Access {
    write,       // creates the file when there is none
    checkpoint,  // only copies the write-ahead log, and does not wait for the writer's transaction when it is opened
    read,
  };
  Database(const Path& file, Access access);

  // Runs a query. `sql` must be a literal, because its address identifies the prepared statement. Each literal can only
  // be used once at a time.
  template <std::size_t N, class... Values>
  [[nodiscard]] Rows query(const char (&sql)[N], const Values&... values) {
    SQLite::Statement& statement = prepared(sql);
    Rows rows(statement);
    int at = 0;
    (bind_copy(statement, ++at, values), ...);
    return rows;
  }
  // The number in the first row; 0 if there is no row.
  template <std::size_t N>
  [[nodiscard]] std::uint64_t number(const char (&sql)[N]) {
    Rows rows = query(sql);
    return rows.next() ? rows.number(0) : 0;
  }
  // Runs a change, and returns the number of changed rows.
  template <std::size_t N, class... Values>
  int run(const char (&sql)[N], const Values&... values) {
    SQLite::Statement& statement = prepared(sql);
    const Rows reset_after(statement);
    int at = 0;
    (bind_in_place(statement, ++at, values), ...);
    return statement.exec();
  }
  // A statement whose text is not a literal.
  [[nodiscard]] SQLite::Statement prepare(const std::string& sql) {
    deferred_.write_before(sql);
    return {database_, sql};
  }
  // Runs any number of statements without values.
  void execute(const std::string& sql) {
    deferred_.write_all();
    database_.exec(sql);
  }

  // In a transaction, these two writes are deferred until a statement names the table, or until execute(), which
  // includes COMMIT. Then their errors are thrown. The parameters are those of DeferredWrites.
  void insert_later(std::string_view table, std::initializer_list<ColumnValue> row);
  void update_later(std::string_view table, std::string_view sql, const std::string& key,
                    std::initializer_list<std::uint64_t> numbers);
  // Undoes the transaction, if there is one, including its deferred writes.
  void roll_back();

  bool in_transaction() const;
  sqlite3* handle() const { return database_.getHandle(); }

 private:
  SQLite::Statement& prepared(const char* sql);
  bool is_writing() const;

  template <std::integral Number>
  static void bind_copy(SQLite::Statement& statement, int at, Number value) {
    statement.bind(at, static_cast<std::int64_t>(value));
  }
  static void bind_copy(SQLite::Statement& statement, int at, const std::string& value) { statement.bind(at, value); }
  template <std::integral Number>
  static void bind_in_place(SQLite::Statement& statement, int at, Number value) {
    statement.bind(at, static_cast<std::int64_t>(value));
  }
  static void bind_in_place(SQLite::Statement& statement, int at, const std::string& value) {
    statement.bindNoCopy(at, value);
  }
  static void bind_in_place(SQLite::Statement& statement, int at, const Blob& value) {
    statement.bindNoCopy(at, value.bytes.empty() ? "" : value.bytes.data(), static_cast<int>(value.bytes.size()));
  }
  template <class Number>
  static void bind_in_place(SQLite::Statement& statement, int at, const std::optional<Number>& value) {
    if (value) {
      bind_in_place(statement, at, *value);
    } else {
      statement.bind(at);
    }
  }

  SQLite::Database database_;
  std::unordered_map<const char*, SQLite::Statement> prepared_;
  DeferredWrites deferred_{handle()};
};

// Converts an error of SQLite to one of our codes, with advice.
Error error_of(const SQLite::Exception& exception, const Path& file);

// Runs `body`, which returns a Result, and converts exceptions of SQLite to Errors.
template <class Body>
auto guarded(const Path& file, Body&& body) -> decltype(body()) {
  try {
    return body();
  } catch (const SQLite::Exception& exception) {
    return fail(error_of(exception, file));
  } catch (const std::bad_alloc&) {
    return fail(errors::StateOutOfMemory{.file = file.string()});
  }
}

}  // namespace cc::state
