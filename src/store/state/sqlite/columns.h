// Records as rows. A constant table names the column of each member of a struct; the statements, and the reading and
// writing of rows, follow from it:
//
//   inline constexpr auto kClusters = table_of<Cluster>("cluster", column("name", &Cluster::name), …);
//   std::optional<Cluster> found = find_row<kClusters, "WHERE name = ?">(db, name);
//
// A table that lacks a member of its struct does not compile.
#pragma once

#include <algorithm>
#include <concepts>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include <boost/pfr/tuple_size.hpp>
#include <fmt/ranges.h>

#include "base/text/text.h"
#include "model/types.h"
#include "store/state/sqlite/database.h"

namespace cc::state {

// A codec says how a member is stored: read() sets it from a column, write() returns a value for Database::run().
// This one is for texts, numbers, flags, times and formats. An absent value is NULL.
struct PlainCodec {
  static void read(const Rows& rows, int at, std::string& value) { value = rows.view(at); }
  static void read(const Rows& rows, int at, Wall& value) { value = rows.time(at); }
  static void read(const Rows& rows, int at, Format& value) {
    value = parse_format(rows.view(at)).value_or(Format::text);
  }
  template <std::integral Number>
  static void read(const Rows& rows, int at, Number& value) {
    value = static_cast<Number>(rows.integer(at));
  }
  template <class T>
  static void read(const Rows& rows, int at, std::optional<T>& value) {
    value.reset();
    if (!rows.null(at)) read(rows, at, value.emplace());
  }

  static const std::string& write(const std::string& value) {
    return value;  // NOLINT(bugprone-return-const-ref-from-parameter): always a member of a record
  }
  static std::int64_t write(Wall value) { return milliseconds(value); }
  static std::string write(Format value) { return std::string(to_string(value)); }
  static std::int64_t write(std::integral auto value) { return static_cast<std::int64_t>(value); }
  template <class T>
  static std::optional<std::int64_t> write(const std::optional<T>& value) {
    return value ? std::optional(write(*value)) : std::nullopt;
  }
};

// For a std::string in a column of the type BLOB.
struct BlobCodec {
  static void read(const Rows& rows, int at, std::string& value) { value = rows.view(at); }
  static Blob write(const std::string& value) { return {value}; }
};

// For a list of texts that are not empty, and do not contain the separator.
template <char Separator>
struct ListCodec {
  static std::vector<std::string> parse(std::string_view text) {
    if (text.empty()) return {};
    const auto parts = split(text, Separator);
    return {parts.begin(), parts.end()};
  }
  static void read(const Rows& rows, int at, std::vector<std::string>& value) { value = parse(rows.view(at)); }
  static std::string write(const std::vector<std::string>& value) {
    return fmt::to_string(fmt::join(value, std::string(1, Separator)));
  }
};
using CommasCodec = ListCodec<','>;
using LinesCodec = ListCodec<'\n'>;

template <class Member, class Codec>
struct TableColumn : Codec {
  std::string_view name;
  Member member;
};
template <class Codec = PlainCodec, class Member>
constexpr TableColumn<Member, Codec> column(std::string_view name, Member member) {
  return {{}, name, member};
}

template <class Struct, class... Columns>
struct RecordTable {
  using Record = Struct;
  static constexpr int kColumns = sizeof...(Columns);

  // Calls `each` with each column, in order.
  constexpr void for_each(auto each) const {
    std::apply([&](const auto&... one) { (each(one), ...); }, columns);
  }
  // Calls `use` once, with the values of all columns. They are valid only during the call.
  void with_values(const Record& record, auto use) const {
    std::apply([&](const auto&... one) { use(one.write(record.*one.member)...); }, columns);
  }
  // Reads the first kColumns columns of the current row.
  void read(const Rows& rows, Record& record) const {
    int at = 0;
    for_each([&](const auto& one) { one.read(rows, at++, record.*one.member); });
  }
  Record read(const Rows& rows) const {
    Record record;
    read(rows, record);
    return record;
  }

  std::string_view name;
  std::tuple<Columns...> columns;
};
// `Elsewhere`: the number of members that are not in this table.
template <class Record, std::size_t Elsewhere = 0, class... Columns>
constexpr RecordTable<Record, Columns...> table_of(std::string_view name, Columns... columns) {
  static_assert(boost::pfr::tuple_size_v<Record> == sizeof...(Columns) + Elsewhere,
                "each member of the record needs a column, here and in sql/");
  return {name, {columns...}};
}

// For a copy that has only some members of the record.
template <class Record, class... Columns>
constexpr RecordTable<Record, Columns...> partial_table_of(std::string_view name, Columns... columns) {
  return {name, {columns...}};
}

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
