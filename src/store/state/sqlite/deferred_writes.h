// Buffers writes in memory and executes them in batches. Every publish writes to several tables; a multi-row statement
// takes a fraction of the time, and no response has to wait for it.
//
// Deferring is safe because Database flushes a table's writes before it runs any statement that names the table.
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/unordered/unordered_flat_map.hpp>

struct sqlite3;
struct sqlite3_stmt;

namespace cc::state {

// Bytes that are bound as a BLOB; a std::string is bound as text.
struct Blob {
  std::string_view bytes;
};

// The value of a column. Does not own its bytes.
struct ColumnValue {
  enum class Type : std::uint8_t { null, integer, text, blob };

  ColumnValue(std::integral auto value) : type(Type::integer), integer(static_cast<std::int64_t>(value)) {}
  ColumnValue(std::optional<std::int64_t> value)
      : type(value ? Type::integer : Type::null), integer(value.value_or(0)) {}
  ColumnValue(std::string_view text) : type(Type::text), bytes(text) {}
  ColumnValue(const std::string& text) : type(Type::text), bytes(text) {}
  ColumnValue(Blob blob) : type(Type::blob), bytes(blob.bytes) {}

  Type type;
  std::int64_t integer = 0;
  std::string_view bytes{};
};

// Not thread-safe. The connection must outlive this object. Values are copied, but table names and SQL texts are not,
// so they must be literals. After an SQLite::Exception only some rows may have been written, so the caller must roll
// back the transaction.
//
// A deferred write cannot fail its command, which may already be acknowledged. So it must be valid whatever the command
// contains: its key comes from a counter, and its table has no other constraint on values. If one is violated anyway,
// the file disagrees with the counters, which is reported as SQLITE_CORRUPT.
class DeferredWrites {
 public:
  explicit DeferredWrites(sqlite3* connection) : connection_(connection) {}

  // Buffers a row, which must have a value for every column of the table.
  void insert(std::string_view table, std::initializer_list<ColumnValue> row);
  // Buffers an update of one row, replacing any pending update with the same key. The parameters of `sql` are `values`
  // followed by `row_key`. All deferred writes to this table must use the same statement.
  void update(std::string_view table, std::string_view sql, const std::string& row_key,
              std::initializer_list<std::uint64_t> values);

  // Executes the writes of each table whose name occurs in `sql`.
  void flush_referenced_tables(std::string_view sql);
  void flush_all();
  void discard_all();

 private:
  struct StatementDeleter {
    void operator()(sqlite3_stmt* statement) const;
  };
  using Statement = std::unique_ptr<sqlite3_stmt, StatementDeleter>;

  struct StoredValue {
    ColumnValue::Type type;
    std::uint32_t size;              // of a text or blob
    std::int64_t integer_or_offset;  // an integer, or the offset of the bytes
  };
  struct PendingInserts {
    std::string_view table;
    std::size_t column_count = 0;
    Statement single_row_statement{}, multi_row_statement{};
    std::vector<StoredValue> values{};  // row after row
    std::string bytes{};
  };
  struct PendingUpdates {
    std::string_view table, sql;
    Statement statement;
    boost::unordered_flat_map<std::string, std::vector<std::uint64_t>> values_by_key{};
  };

  Statement prepare(std::string_view sql);
  Statement prepare_insert(const PendingInserts& inserts, std::size_t row_count);
  void execute(sqlite3_stmt* statement);
  void throw_if_error(int code);  // discards all pending writes before it throws
  void flush(PendingInserts& inserts);
  void flush(PendingUpdates& updates);

  sqlite3* const connection_;
  std::vector<PendingInserts> inserts_;
  std::vector<PendingUpdates> updates_;
};

}  // namespace cc::state
