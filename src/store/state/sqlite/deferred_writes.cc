#include "store/state/sqlite/deferred_writes.h"

#include <algorithm>
#include <cstring>
#include <span>
#include <utility>

#include <SQLiteCpp/Exception.h>
#include <fmt/format.h>
#include <sqlite3.h>

#include "base/check.h"
#include "store/state/sqlite/database.h"

namespace cc::state {
namespace {

// Longer statements are hardly faster, and leave more rows for single statements.
constexpr std::size_t kRowsPerInsert = 8;
// Limits for each table. Writing more rows at once would take longer than a write of the log, which it can overlap.
constexpr std::size_t kMaxRows = 32, kMaxBytes = 256u << 10;

// It runs for each statement, and memmem() is several times as fast as string_view::contains().
bool names_table(std::string_view sql, std::string_view table) {
  return ::memmem(sql.data(), sql.size(), table.data(), table.size()) != nullptr;
}

}  // namespace

void DeferredWrites::StatementDeleter::operator()(sqlite3_stmt* statement) const {
  sqlite3_finalize(statement);
}

void DeferredWrites::insert(std::string_view table, std::initializer_list<ColumnValue> row) {
  auto inserts = std::ranges::find(inserts_, table, &PendingInserts::table);
  if (inserts == inserts_.end()) inserts = inserts_.insert(inserts, {.table = table, .column_count = row.size()});
  CHECK(row.size() == inserts->column_count, table, row.size(), inserts->column_count);
  std::size_t offset = inserts->bytes.size(), size = offset;
  for (const ColumnValue& value : row)
    size += value.bytes.size();
  inserts->bytes.resize(size);
  inserts->values.resize(inserts->values.size() + row.size());
  StoredValue* stored = &inserts->values[inserts->values.size() - row.size()];
  for (const ColumnValue& value : row) {
    const bool is_integer = value.type == ColumnValue::Type::integer;
    *stored++ = {.type = value.type,
                 .size = static_cast<std::uint32_t>(value.bytes.size()),
                 .integer_or_offset = is_integer ? value.integer : static_cast<std::int64_t>(offset)};
    if (!value.bytes.empty()) offset += value.bytes.copy(&inserts->bytes[offset], value.bytes.size());
  }
  if (inserts->values.size() >= kMaxRows * inserts->column_count || inserts->bytes.size() >= kMaxBytes) flush(*inserts);
}

void DeferredWrites::update(std::string_view table, std::string_view sql, const std::string& row_key,
                            std::initializer_list<std::uint64_t> values) {
  auto updates = std::ranges::find(updates_, table, &PendingUpdates::table);
  if (updates == updates_.end())
    updates = updates_.insert(updates, {.table = table, .sql = sql, .statement = prepare(sql)});
  CHECK(sql == updates->sql, sql, updates->sql);
  updates->values_by_key[row_key] = values;
  if (updates->values_by_key.size() >= kMaxRows) flush(*updates);
}

void DeferredWrites::flush_referenced_tables(std::string_view sql) {
  for (PendingInserts& inserts : inserts_) {
    if (!inserts.values.empty() && names_table(sql, inserts.table)) flush(inserts);
  }
  for (PendingUpdates& updates : updates_) {
    if (!updates.values_by_key.empty() && names_table(sql, updates.table)) flush(updates);
  }
}

void DeferredWrites::flush_all() {
  for (PendingInserts& inserts : inserts_)
    flush(inserts);
  for (PendingUpdates& updates : updates_)
    flush(updates);
}

void DeferredWrites::discard_all() {
  inserts_.clear();
  updates_.clear();
}

DeferredWrites::Statement DeferredWrites::prepare(std::string_view sql) {
  sqlite3_stmt* statement = nullptr;
  throw_if_error(sqlite3_prepare_v2(connection_, sql.data(), static_cast<int>(sql.size()), &statement, nullptr));
  return Statement(statement);
}

// OR FAIL: otherwise SQLite would copy each page before it changes it, so that it can undo this one statement.
DeferredWrites::Statement DeferredWrites::prepare_insert(const PendingInserts& inserts, std::size_t row_count) {
  const std::string row = fmt::format("({})", fmt::join(std::string(inserts.column_count, '?'), ","));
  return prepare(
      fmt::format("INSERT OR FAIL INTO {} VALUES {}", inserts.table, fmt::join(std::vector(row_count, row), ",")));
}

void DeferredWrites::execute(sqlite3_stmt* statement) {
  sqlite3_step(statement);
  throw_if_error(sqlite3_reset(statement));  // returns the error of the step
}

void DeferredWrites::throw_if_error(int code) {
  if (code == SQLITE_OK) return;
  const SQLite::Exception failure(connection_, code);
  discard_all();
  if (is_local_failure(failure)) throw SQLite::Exception(failure);
  throw SQLite::Exception(failure.what(), SQLITE_CORRUPT);
}

void DeferredWrites::flush(PendingInserts& inserts) {
  const auto bind = [&](sqlite3_stmt* statement, int index, const StoredValue& value) {
    const auto bytes = [&] { return inserts.bytes.data() + value.integer_or_offset; };
    switch (value.type) {
      case ColumnValue::Type::integer:
        return sqlite3_bind_int64(statement, index, value.integer_or_offset);
      case ColumnValue::Type::text:
        return sqlite3_bind_text(statement, index, bytes(), static_cast<int>(value.size), SQLITE_STATIC);
      case ColumnValue::Type::blob:
        return sqlite3_bind_blob(statement, index, bytes(), static_cast<int>(value.size), SQLITE_STATIC);
      case ColumnValue::Type::null:
        break;
    }
    return sqlite3_bind_null(statement, index);
  };
  for (std::span rest = inserts.values; rest.size() >= inserts.column_count;) {
    const std::size_t rows = rest.size() >= kRowsPerInsert * inserts.column_count ? kRowsPerInsert : 1;
    Statement& statement = rows == 1 ? inserts.single_row_statement : inserts.multi_row_statement;
    if (!statement) statement = prepare_insert(inserts, rows);
    int index = 0;
    for (const StoredValue& value : rest.first(rows * inserts.column_count))
      throw_if_error(bind(statement.get(), ++index, value));
    execute(statement.get());
    rest = rest.subspan(rows * inserts.column_count);
  }
  inserts.values.clear();
  inserts.bytes.clear();
  if (inserts.bytes.capacity() > 2 * kMaxBytes) inserts.bytes.shrink_to_fit();  // after a large content
}

void DeferredWrites::flush(PendingUpdates& updates) {
  sqlite3_stmt* const statement = updates.statement.get();
  for (const auto& [key, numbers] : updates.values_by_key) {
    int index = 0;
    for (const std::uint64_t number : numbers)
      throw_if_error(sqlite3_bind_int64(statement, ++index, static_cast<std::int64_t>(number)));
    throw_if_error(sqlite3_bind_text(statement, ++index, key.data(), static_cast<int>(key.size()), SQLITE_STATIC));
    execute(statement);
  }
  updates.values_by_key.clear();
}

}  // namespace cc::state
