// Maps structs to rows. A constexpr table names the column of each member:
//
//   constexpr auto kClusterTable = make_table<Cluster>("cluster", column("name", &Cluster::name), …);
//
// Statements are generated from it for SQLite (store/state/sqlite/table_statements.h) and PostgreSQL
// (server/archive/columns.h). A table that misses a member of its struct does not compile. `cursor` is always a
// RowCursor, but is declared `auto` so that the archive does not depend on SQLite.
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include <boost/pfr/tuple_size.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/text.h"
#include "model/types.h"

namespace cc::state {

// A codec defines how a member is stored: read() sets it from a column, and write() returns a value for
// Database::execute(). This default codec handles strings, integers, booleans, timestamps and formats, and stores
// nullopt as NULL.
struct ScalarColumnCodec {
  static void read(const auto& cursor, int column_index, std::string& value) {
    value = cursor.get_string_view(column_index);
  }
  static void read(const auto& cursor, int column_index, Timestamp& value) {
    value = cursor.get_timestamp(column_index);
  }
  static void read(const auto& cursor, int column_index, ConfigFormat& value) {
    value = parse_format(cursor.get_string_view(column_index)).value_or(ConfigFormat::text);
  }
  template <std::integral Number>
  static void read(const auto& cursor, int column_index, Number& value) {
    value = static_cast<Number>(cursor.get_int(column_index));
  }
  template <class T>
  static void read(const auto& cursor, int column_index, std::optional<T>& value) {
    value.reset();
    if (!cursor.is_null(column_index)) read(cursor, column_index, value.emplace());
  }

  static const std::string& write(const std::string& value) {
    return value;  // NOLINT(bugprone-return-const-ref-from-parameter): always a member of a record
  }
  static std::int64_t write(Timestamp value) { return value.time_since_epoch().count(); }
  static std::string write(ConfigFormat value) { return std::string(to_string(value)); }
  static std::int64_t write(std::integral auto value) { return static_cast<std::int64_t>(value); }
  template <class T>
  static std::optional<std::int64_t> write(const std::optional<T>& value) {
    return value ? std::optional(write(*value)) : std::nullopt;
  }
};

// Stores a list of strings in one column. The strings must not be empty or contain the separator.
template <char Separator>
struct ListCodec {
  static std::vector<std::string> parse(std::string_view text) {
    if (text.empty()) return {};
    const auto parts = split(text, Separator);
    return {parts.begin(), parts.end()};
  }
  static void read(const auto& cursor, int column_index, std::vector<std::string>& value) {
    value = parse(cursor.get_string_view(column_index));
  }
  static std::string write(const auto& strings) {
    return fmt::to_string(fmt::join(strings, std::string(1, Separator)));
  }
};
using CommaListCodec = ListCodec<','>;
using LineListCodec = ListCodec<'\n'>;

template <class Member, class Codec>
struct TableColumn : Codec {
  std::string_view name;
  Member member;
};
template <class Codec = ScalarColumnCodec, class Member>
constexpr TableColumn<Member, Codec> column(std::string_view name, Member member) {
  return {{}, name, member};
}

template <class Struct, class... Columns>
struct RecordTable {
  using Record = Struct;
  static constexpr int kColumnCount = sizeof...(Columns);

  // Calls `visitor` with each column, in order.
  constexpr void for_each_column(auto visitor) const {
    std::apply([&](const auto&... col) { (visitor(col), ...); }, columns);
  }
  // Calls `callback` once, with the values of all columns. They are valid only during the call.
  void with_column_values(const Record& record, auto callback) const {
    std::apply([&](const auto&... col) { callback(col.write(record.*col.member)...); }, columns);
  }
  // Reads the first kColumnCount columns of the current row.
  void read(const auto& cursor, Record& record) const {
    int column_index = 0;
    for_each_column([&](const auto& col) { col.read(cursor, column_index++, record.*col.member); });
  }
  Record read(const auto& cursor) const {
    Record record;
    read(cursor, record);
    return record;
  }

  std::string_view name;
  std::tuple<Columns...> columns;
};
// `OmittedMemberCount` is the number of members that deliberately have no column.
template <class Record, std::size_t OmittedMemberCount = 0, class... Columns>
constexpr RecordTable<Record, Columns...> make_table(std::string_view name, Columns... columns) {
  static_assert(boost::pfr::tuple_size_v<Record> == sizeof...(Columns) + OmittedMemberCount,
                "each member of the record needs a column, here and in sql/");
  return {name, {columns...}};
}

// Like make_table(), but without the completeness check, for a copy that stores only some members.
template <class Record, class... Columns>
constexpr RecordTable<Record, Columns...> make_partial_table(std::string_view name, Columns... columns) {
  return {name, {columns...}};
}

}  // namespace cc::state
