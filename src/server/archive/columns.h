// Records as rows of PostgreSQL, by the same tables of columns as in the state (store/state/tables/record_table.h). The
// type of a member decides the type of its column.
#pragma once

#include <concepts>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include <fmt/format.h>

#include "base/text/text.h"
#include "model/types.h"
#include "server/archive/connection.h"
#include "store/state/tables/record_table.h"

namespace cc::archive {

// A value for a column of the type bytea.
struct Bytea {
  std::string_view bytes;
};

// Maps a member's C++ type to its PostgreSQL type, and converts values to and from text.
template <class T>
struct SqlTraits;
template <>
struct SqlTraits<std::string> {
  static constexpr std::string_view kSqlType = "text";
  static std::string to_sql(const std::string& value) { return escape_invalid_text(value); }
  static std::string from_sql(const pqxx::field& field) { return field.as<std::string>(); }
};
template <std::integral Number>
struct SqlTraits<Number> {
  static constexpr std::string_view kSqlType = std::same_as<Number, bool> ? "boolean" : "bigint";
  static std::string to_sql(Number value) { return fmt::to_string(value); }
  static Number from_sql(const pqxx::field& field) { return field.as<Number>(); }
};
template <>
struct SqlTraits<ConfigFormat> {
  static constexpr std::string_view kSqlType = "text";
  static std::string to_sql(ConfigFormat value) { return std::string(to_string(value)); }
  static ConfigFormat from_sql(const pqxx::field& field) {
    return parse_format(field.c_str()).value_or(ConfigFormat::text);
  }
};
// Milliseconds, which the statements convert from and to timestamptz.
template <>
struct SqlTraits<Timestamp> {
  static constexpr std::string_view kSqlType = "bigint";
  static std::string to_sql(Timestamp value) { return fmt::to_string(value.time_since_epoch().count()); }
  static Timestamp from_sql(const pqxx::field& field) {
    return Timestamp(std::chrono::milliseconds(field.as<std::int64_t>()));
  }
};
template <class T>
struct SqlTraits<std::optional<T>> {
  static constexpr std::string_view kSqlType = SqlTraits<T>::kSqlType;
  static std::optional<std::string> to_sql(const std::optional<T>& value) {
    return value ? std::optional(SqlTraits<T>::to_sql(*value)) : std::nullopt;
  }
  static std::optional<T> from_sql(const pqxx::field& field) {
    return field.is_null() ? std::nullopt : std::optional(SqlTraits<T>::from_sql(field));
  }
};
template <>
struct SqlTraits<Bytea> {
  static constexpr std::string_view kSqlType = "bytea";
};

// The columns of a stopped edit, except for its address, name and content.
inline constexpr auto kStoppedEditTable = state::make_partial_table<ReleaseInfo>(
    "stopped_edit", state::column("change", &ReleaseInfo::change_number),
    state::column("deleted", &ReleaseInfo::deleted), state::column("revision", &ReleaseInfo::revision),
    state::column("base_version", &ReleaseInfo::number), state::column("format", &ReleaseInfo::format),
    state::column("secret", &ReleaseInfo::is_secret), state::column("md5", &ReleaseInfo::md5),
    state::column("sha256", &ReleaseInfo::sha256), state::column("author", &ReleaseInfo::author),
    state::column("comment", &ReleaseInfo::comment), state::column("time", &ReleaseInfo::published_at),
    state::column("size", &ReleaseInfo::size_bytes), state::column("source", &ReleaseInfo::provenance_json));

// Returns the SELECT list that read_row() expects.
template <class Table>
std::string build_select_list(const Table& table) {
  std::string list;
  table.for_each_column([&](const auto& column) {
    constexpr bool kIsTime = std::same_as<decltype(column.member), Timestamp Table::Record::*>;
    if (!list.empty()) list += ", ";
    list += kIsTime ? fmt::format("(extract(epoch FROM {0}) * 1000)::bigint AS {0}_ms", column.name)
                    : std::string(column.name);
  });
  return list;
}

// Reads the first columns of the row.
template <class Table>
Table::Record read_row(const Table& table, const pqxx::row& row) {
  typename Table::Record record;
  pqxx::row::size_type index = 0;
  table.for_each_column([&](const auto& column) {
    auto& member = record.*column.member;
    member = SqlTraits<std::remove_cvref_t<decltype(member)>>::from_sql(row[index++]);
  });
  return record;
}

// One INSERT for many rows, with an array for each column. Not COPY: a leader that hangs during it would lock the
// position forever, because PostgreSQL has no time limit for that.
class BulkStatementBuilder {
 public:
  explicit BulkStatementBuilder(std::string_view table) : table_(table) {}

  // Adds a column. `get_value` returns its value for an item.
  BulkStatementBuilder& add_column(std::string_view name, const auto& items, const auto& get_value) {
    using Value = std::remove_cvref_t<decltype(std::invoke(get_value, *items.begin()))>;
    ArrayLiteralBuilder array;
    for (const auto& item : items) {
      if constexpr (std::same_as<Value, Bytea>) {
        array.add_bytes(std::invoke(get_value, item).bytes);
      } else {
        const std::optional<std::string> text = SqlTraits<Value>::to_sql(std::invoke(get_value, item));
        text ? array.add(*text) : array.add_null();
      }
    }
    columns_.push_back(
        {.name = name, .type = SqlTraits<Value>::kSqlType, .is_timestamp = std::same_as<Value, Timestamp>});
    params_.push_back(array.finish());
    return *this;
  }
  // Adds all columns of the table. `get_record` returns a reference to the record of an item.
  template <class GetRecord = std::identity>
  BulkStatementBuilder& add_columns(const auto& table, const auto& items, const GetRecord& get_record = {}) {
    table.for_each_column([&](const auto& column) {
      add_column(column.name, items, [&](const auto& item) -> const auto& { return get_record(item).*column.member; });
    });
    return *this;
  }

  std::string insert_statement() const;
  // Like insert_statement(), but updates a row that matches in the first `key_column_count` columns and has a different
  // `revision`.
  std::string upsert_statement(std::size_t key_column_count) const;
  // Returns a statement that deletes the rows whose first `key_column_count` columns match no item. It takes only those
  // columns as parameters.
  std::string delete_other_rows_statement(std::size_t key_column_count) const;
  const QueryParams& params() const { return params_; }

 private:
  struct Column {
    std::string_view name, type;
    bool is_timestamp = false;
  };
  std::string column_names(std::size_t column_count) const;       // of the first columns
  std::string unnest_expression(std::size_t column_count) const;  // their values as a table

  std::string_view table_;
  std::vector<Column> columns_;
  QueryParams params_;
};

}  // namespace cc::archive
