// Statements of SQLite for a table of columns (store/state/record_table.h):
//
//   std::optional<Cluster> found = find_row<kClusterTable, "WHERE name = ?">(db, name);
#pragma once

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string_view>
#include <vector>

#include "store/state/record_table.h"
#include "store/state/sqlite/database.h"

namespace cc::state {

// A part of a statement, as an argument of a template: Database finds prepared statements by the address of their text.
template <std::size_t N>
struct SqlPart {
  constexpr SqlPart(const char (&literal)[N]) { std::ranges::copy(literal, text); }
  char text[N]{};
};

namespace detail {

struct SqlText {
  constexpr void add(const auto&... parts) {
    for (const std::string_view part : {std::string_view(parts)...}) {
      for (const char c : part)
        text[size++] = c;
    }
    text[size] = '\0';
  }
  char text[1024]{};  // a longer statement does not compile
  std::size_t size = 0;
};

consteval SqlText select_text(const auto& table, const auto&... rest) {
  SqlText sql;
  table.for_each([&](const auto& one) { sql.add(sql.size == 0 ? "SELECT " : ", ", table.name, ".", one.name); });
  sql.add(rest...);
  return sql;
}

consteval SqlText replace_text(const auto& table, const auto&... more) {
  SqlText names, marks, sql;
  const auto add = [&](std::string_view name) {
    names.add(names.size == 0 ? "" : ", ", name);
    marks.add(marks.size == 0 ? "?" : ", ?");
  };
  table.for_each([&](const auto& one) { add(one.name); });
  (add(more), ...);
  sql.add("REPLACE INTO ", table.name, " (", names.text, ") VALUES (", marks.text, ")");
  return sql;
}

}  // namespace detail

// "SELECT table.a, table.b" and then `Rest`, which may begin with more columns.
template <const auto& Table, SqlPart... Rest>
[[nodiscard]] Rows select_columns(Database& db, const auto&... values) {
  static constexpr detail::SqlText kSql = detail::select_text(Table, Rest.text...);
  return db.query(kSql.text, values...);
}

// "SELECT table.a, table.b FROM table " and then `Rest`.
template <const auto& Table, SqlPart Rest>
[[nodiscard]] Rows select_rows(Database& db, const auto&... values) {
  static constexpr detail::SqlText kSql = detail::select_text(Table, " FROM ", Table.name, " ", Rest.text);
  return db.query(kSql.text, values...);
}

// The first record that select_rows() finds.
template <const auto& Table, SqlPart Rest>
auto find_row(Database& db, const auto&... values) {
  Rows rows = select_rows<Table, Rest>(db, values...);
  return rows.next() ? std::optional(Table.read(rows)) : std::nullopt;
}

// All records that select_rows() finds.
template <const auto& Table, SqlPart Rest>
auto all_rows(Database& db, const auto&... values) {
  Rows rows = select_rows<Table, Rest>(db, values...);
  std::vector<decltype(Table.read(rows))> found;
  while (rows.next())
    found.push_back(Table.read(rows));
  return found;
}

// Inserts the record, or replaces the row with its primary key. `More`: columns that are not in the table, such as a
// content that lists do not read.
template <const auto& Table, SqlPart... More>
void put_row(Database& db, const auto& record, const auto&... more) {
  static constexpr detail::SqlText kSql = detail::replace_text(Table, More.text...);
  Table.with_values(record, [&](const auto&... values) { db.run(kSql.text, values..., more...); });
}

}  // namespace cc::state
