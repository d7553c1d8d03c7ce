// Cursors and INSERT instead of COPY: libpqxx 6 and 7 have no common way to pass the lines of COPY unchanged.
#include "server/archive/dump_rows.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>

#include <fmt/format.h>

#include "base/text/text.h"
#include "server/archive/dump_file.h"
#include "server/archive/errors.h"
#include "server/archive/schema.h"

namespace cc::archive {
namespace {

constexpr std::uint64_t kBatchRows = 1000;
constexpr std::uint64_t kBatchBytes = 8u << 20;

// Only contents can be large.
std::uint64_t compute_fetch_size(Connection& connection, std::string_view table) {
  if (table != "release" && table != "stopped_edit" && table != "gray_content") return kBatchRows;
  const auto max_size =
      connection.execute(fmt::format("SELECT greatest(max(size), 1) FROM {}", table))[0][0].as<std::uint64_t>();
  return std::clamp<std::uint64_t>(kBatchBytes / max_size, 1, kBatchRows);
}

Result<> write_table(Connection& connection, std::string_view table, DumpWriter& writer) {
  TRYV(writer.write_line(fmt::format("table {}", table)));
  const std::string fetch = fmt::format("FETCH {} FROM dumped", compute_fetch_size(connection, table));
  connection.execute(fmt::format("DECLARE dumped NO SCROLL CURSOR FOR SELECT to_json(t) FROM \"{}\" t", table));
  std::uint64_t count = 0;
  for (pqxx::result rows = connection.execute(fetch); !rows.empty(); rows = connection.execute(fetch)) {
    for (const auto& row : rows) {
      TRYV(writer.write_line({row[0].c_str(), row[0].size()}));
      ++count;
    }
  }
  connection.execute("CLOSE dumped");
  return writer.write_line(fmt::format("rows {}", count));
}

Result<> create_partitions(Connection& connection, std::string_view months) {
  if (months.empty()) return {};
  for (const std::string_view month : split(months, ' ')) {
    const auto start = parse_timestamp(fmt::format("{}-01T00:00:00Z", month));
    if (!start) return corrupt_dump_error(errors::DumpMonthInvalid{});
    const std::chrono::year_month_day day(std::chrono::floor<std::chrono::days>(*start));
    create_partition(connection, day.year() / day.month());
  }
  return {};
}

Result<> load_table(Connection& connection, std::string_view table, DumpReader& reader) {
  TRY(const std::string name, reader.read_tagged_line("table"));
  if (name != table) return corrupt_dump_error(errors::DumpTableMissing{.table = table});
  const std::string insert =
      fmt::format("INSERT INTO \"{0}\" SELECT * FROM json_populate_recordset(NULL::\"{0}\", $1)", table);
  std::string batch, line;
  const auto flush = [&] {
    if (!batch.empty()) connection.execute(insert, {"[" + batch + "]"});
    batch.clear();
  };
  while (true) {
    TRY(line, reader.read_line());
    if (!line.starts_with('{')) break;
    if (!batch.empty()) batch += ',';
    batch += line;
    if (batch.size() >= kBatchBytes) flush();
  }
  flush();
  const auto count = connection.execute(fmt::format("SELECT count(*) FROM \"{}\"", table))[0][0].as<std::uint64_t>();
  if (line == fmt::format("rows {}", count)) return {};
  return corrupt_dump_error(
      errors::DumpRowCountDiffers{.table = table, .count = count, .line = escape_unprintable(line, 40)});
}

}  // namespace

Result<> dump_rows(Connection& connection, const Path& path) {
  TRY(const std::uint64_t version, read_schema_version(connection));
  connection.execute("SET LOCAL TimeZone = 'UTC'; SET LOCAL bytea_output = 'hex'");
  std::string months = "months";
  for (const auto& row : connection.execute("SELECT DISTINCT to_char(time, 'YYYY-MM') FROM audit ORDER BY 1"))
    months += " " + row[0].as<std::string>();
  TRY(DumpWriter file, DumpWriter::create(path));
  TRYV(file.write_line(fmt::format("schema {}", version)));
  TRYV(file.write_line(months));
  for (const std::string_view table : data_tables(version))
    TRYV(write_table(connection, table, file));
  return file.finish();
}

Result<> restore_rows(Connection& connection, const DumpSource& dump) {
  TRY(DumpReader file, DumpReader::open(dump.file));
  TRY(const std::string schema, file.read_tagged_line("schema"));
  const std::uint64_t version = parse_uint(schema, "the version").value_or(0);
  if (version == 0) return corrupt_dump_error(errors::DumpVersionInvalid{});
  TRYV(check_schema_supported(version));
  migrate_tables(connection, 0, version);
  TRY(const std::string months, file.read_tagged_line("months"));
  TRYV(create_partitions(connection, months));
  for (const std::string_view table : data_tables(version))
    TRYV(load_table(connection, table, file));
  TRYV(file.verify_end());
  migrate_tables(connection, version, latest_schema_version());
  const auto cluster_id =
      connection.execute("SELECT coalesce(max(cluster_id), '') FROM position")[0][0].as<std::string>();
  if (!cluster_id.empty() && cluster_id == dump.cluster_id) return {};
  return fail(errors::ArchiveDumpOfOtherCluster{.other = escape_unprintable(cluster_id, 100), .own = dump.cluster_id});
}

}  // namespace cc::archive
