// Generates SQLite statements from a RecordTable (store/state/tables/record_table.h) at compile time:
//
//   std::optional<Cluster> found = find_row<kClusterTable, "WHERE name = ?">(db, name);
#pragma once

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string_view>
#include <vector>

#include "store/state/sqlite/database.h"
#include "store/state/tables/record_table.h"

namespace cc::state {

// An SQL fragment passed as a template argument. Each statement thus gets its own static text, whose address Database
// uses as the key of its statement cache.
template <std::size_t N>
struct SqlLiteral {
  constexpr SqlLiteral(const char (&literal)[N]) { std::ranges::copy(literal, text); }
  char text[N]{};
};

namespace detail {

struct SqlBuffer {
  constexpr void append(const auto&... parts) {
    for (const std::string_view part : {std::string_view(parts)...}) {
      for (const char c : part)
        text[size++] = c;
    }
    text[size] = '\0';
  }
  char text[1024]{};  // a longer statement does not compile
  std::size_t size = 0;
};

consteval SqlBuffer build_select_sql(const auto& table, const auto&... suffix) {
  SqlBuffer sql;
  table.for_each_column(
      [&](const auto& col) { sql.append(sql.size == 0 ? "SELECT " : ", ", table.name, ".", col.name); });
  sql.append(suffix...);
  return sql;
}

consteval SqlBuffer build_replace_sql(const auto& table, const auto&... extra_columns) {
  SqlBuffer names, placeholders, sql;
  const auto add = [&](std::string_view name) {
    names.append(names.size == 0 ? "" : ", ", name);
    placeholders.append(placeholders.size == 0 ? "?" : ", ?");
  };
  table.for_each_column([&](const auto& col) { add(col.name); });
  (add(extra_columns), ...);
  sql.append("REPLACE INTO ", table.name, " (", names.text, ") VALUES (", placeholders.text, ")");
  return sql;
}

}  // namespace detail

// Runs "SELECT table.a, table.b" followed by `Suffix`, which may start with more columns.
template <const auto& Table, SqlLiteral... Suffix>
[[nodiscard]] RowCursor select_columns(Database& db, const auto&... bind_values) {
  static constexpr detail::SqlBuffer kSql = detail::build_select_sql(Table, Suffix.text...);
  return db.query(kSql.text, bind_values...);
}

// Runs "SELECT table.a, table.b FROM table " followed by `Suffix`.
template <const auto& Table, SqlLiteral Suffix>
[[nodiscard]] RowCursor select_rows(Database& db, const auto&... bind_values) {
  static constexpr detail::SqlBuffer kSql = detail::build_select_sql(Table, " FROM ", Table.name, " ", Suffix.text);
  return db.query(kSql.text, bind_values...);
}

// Returns the first record that select_rows() finds, or nullopt.
template <const auto& Table, SqlLiteral Suffix>
auto find_row(Database& db, const auto&... bind_values) {
  RowCursor rows = select_rows<Table, Suffix>(db, bind_values...);
  return rows.next() ? std::optional(Table.read(rows)) : std::nullopt;
}

// Returns all records that select_rows() finds.
template <const auto& Table, SqlLiteral Suffix>
auto load_rows(Database& db, const auto&... bind_values) {
  RowCursor rows = select_rows<Table, Suffix>(db, bind_values...);
  std::vector<decltype(Table.read(rows))> found;
  while (rows.next())
    found.push_back(Table.read(rows));
  return found;
}

// Inserts the record, or replaces the row with its primary key. `ExtraColumns` and `extra_column_values` supply columns
// that `Table` omits, such as a content that lists do not read.
template <const auto& Table, SqlLiteral... ExtraColumns>
void put_row(Database& db, const auto& record, const auto&... extra_column_values) {
  static constexpr detail::SqlBuffer kSql = detail::build_replace_sql(Table, ExtraColumns.text...);
  Table.with_column_values(record,
                           [&](const auto&... values) { db.execute(kSql.text, values..., extra_column_values...); });
}

}  // namespace cc::state
