#include "server/archive/columns.h"

#include <span>

#include <fmt/ranges.h>

namespace cc::archive {

std::string BulkStatementBuilder::insert_statement() const {
  std::vector<std::string> selected;
  selected.reserve(columns_.size());
  for (const Column& column : columns_) {
    selected.push_back(column.is_timestamp
                           ? fmt::format("'epoch'::timestamptz + t.{} * interval '1 millisecond'", column.name)
                           : fmt::format("t.{}", column.name));
  }
  return fmt::format("INSERT INTO {0} ({1}) SELECT {2} FROM {3} AS t ({1})", table_, column_names(columns_.size()),
                     fmt::join(selected, ", "), unnest_expression(columns_.size()));
}

std::string BulkStatementBuilder::upsert_statement(std::size_t key_column_count) const {
  std::vector<std::string> updates;
  for (const Column& column : std::span(columns_).subspan(key_column_count))
    updates.push_back(fmt::format("{0} = excluded.{0}", column.name));
  return fmt::format("{} ON CONFLICT ({}) DO UPDATE SET {} WHERE {}.revision <> excluded.revision", insert_statement(),
                     column_names(key_column_count), fmt::join(updates, ", "), table_);
}

std::string BulkStatementBuilder::delete_other_rows_statement(std::size_t key_column_count) const {
  return fmt::format("DELETE FROM {} WHERE ({}) NOT IN (SELECT * FROM {})", table_, column_names(key_column_count),
                     unnest_expression(key_column_count));
}

std::string BulkStatementBuilder::column_names(std::size_t column_count) const {
  std::string list;
  for (std::size_t i = 0; i < column_count; ++i)
    list += fmt::format("{}{}", i == 0 ? "" : ", ", columns_[i].name);
  return list;
}

std::string BulkStatementBuilder::unnest_expression(std::size_t column_count) const {
  std::string list;
  for (std::size_t i = 0; i < column_count; ++i)
    list += fmt::format("{}${}::{}[]", i == 0 ? "" : ", ", i + 1, columns_[i].type);
  return fmt::format("unnest({})", list);
}

}  // namespace cc::archive
