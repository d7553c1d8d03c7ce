// Records as rows. A constant table names the column of each member of a struct:
//
//   constexpr auto kClusterTable = table_of<Cluster>("cluster", column("name", &Cluster::name), …);
//
// The statements follow from it, for SQLite (store/state/sqlite/columns.h) and for PostgreSQL
// (server/archive/columns.h). A table that lacks a member of its struct does not compile. `rows` is always a Rows,
// which this header does not include, so that the archive does not depend on SQLite.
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

// A codec says how a member is stored: read() sets it from a column, write() returns a value for Database::run().
// This one is for texts, numbers, flags, times and formats. An absent value is NULL.
struct PlainCodec {
  static void read(const auto& rows, int at, std::string& value) { value = rows.view(at); }
  static void read(const auto& rows, int at, Wall& value) { value = rows.time(at); }
  static void read(const auto& rows, int at, Format& value) {
    value = parse_format(rows.view(at)).value_or(Format::text);
  }
  template <std::integral Number>
  static void read(const auto& rows, int at, Number& value) {
    value = static_cast<Number>(rows.integer(at));
  }
  template <class T>
  static void read(const auto& rows, int at, std::optional<T>& value) {
    value.reset();
    if (!rows.null(at)) read(rows, at, value.emplace());
  }

  static const std::string& write(const std::string& value) {
    return value;  // NOLINT(bugprone-return-const-ref-from-parameter): always a member of a record
  }
  static std::int64_t write(Wall value) { return value.time_since_epoch().count(); }
  static std::string write(Format value) { return std::string(to_string(value)); }
  static std::int64_t write(std::integral auto value) { return static_cast<std::int64_t>(value); }
  template <class T>
  static std::optional<std::int64_t> write(const std::optional<T>& value) {
    return value ? std::optional(write(*value)) : std::nullopt;
  }
};

// For a list of texts that are not empty, and do not contain the separator.
template <char Separator>
struct ListCodec {
  static std::vector<std::string> parse(std::string_view text) {
    if (text.empty()) return {};
    const auto parts = split(text, Separator);
    return {parts.begin(), parts.end()};
  }
  static void read(const auto& rows, int at, std::vector<std::string>& value) { value = parse(rows.view(at)); }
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
  void read(const auto& rows, Record& record) const {
    int at = 0;
    for_each([&](const auto& one) { one.read(rows, at++, record.*one.member); });
  }
  Record read(const auto& rows) const {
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

}  // namespace cc::state
