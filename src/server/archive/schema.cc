#include "server/archive/schema.h"

#include <fmt/format.h>

#include "base/text/text.h"
#include "embedded/archive_migrations.h"
#include "server/archive/errors.h"

namespace cc::archive {
namespace {

std::uint64_t parse_migration_number(std::string_view file) {
  return parse_uint(file.substr(0, file.find('_')), "the number of a migration").value();
}

}  // namespace

std::uint64_t latest_schema_version() {
  return parse_migration_number(embedded::archive_migrations.back().first);
}

bool has_table(Connection& connection, const std::string& name) {
  return connection.execute("SELECT to_regclass($1) IS NOT NULL", {"config_center." + name})[0][0].as<bool>();
}

Result<std::uint64_t> read_schema_version(Connection& connection) {
  if (!has_table(connection, "migration")) return 0;
  const auto found = connection.execute("SELECT version FROM config_center.migration")[0][0].as<std::uint64_t>();
  TRYV(check_schema_supported(found));
  return found;
}

Result<> check_schema_supported(std::uint64_t version) {
  if (version <= latest_schema_version()) return {};
  return fail(errors::ArchiveSchemaNewer{.version = version, .known = latest_schema_version()});
}

Result<> apply_schema_migrations(Connection& connection) {
  TRY(const std::uint64_t before, read_schema_version(connection));
  if (before == latest_schema_version()) return {};
  connection.begin();
  lock_schema(connection);
  TRY(const std::uint64_t found, read_schema_version(connection));  // another node may have migrated it meanwhile
  create_schema(connection);
  migrate_tables(connection, found, latest_schema_version());
  connection.commit();
  return {};
}

void lock_schema(Connection& connection) {
  connection.execute("SELECT pg_advisory_xact_lock(hashtext('config-center archive'))");
}

// CREATE SCHEMA IF NOT EXISTS would need CREATE on the database even if the schema exists.
void create_schema(Connection& connection) {
  if (connection.execute("SELECT FROM pg_namespace WHERE nspname = 'config_center'").empty())
    connection.execute("CREATE SCHEMA config_center");
}

void migrate_tables(Connection& connection, std::uint64_t from_version, std::uint64_t to_version) {
  if (from_version == 0) {
    connection.execute("CREATE TABLE migration (version bigint NOT NULL)");
    connection.execute("INSERT INTO migration VALUES (0)");
  }
  for (const auto& [name, sql] : embedded::archive_migrations) {
    if (parse_migration_number(name) > from_version && parse_migration_number(name) <= to_version)
      connection.execute(std::string(sql));
  }
  connection.execute(fmt::format("UPDATE migration SET version = {}", to_version));
}

std::string partition_name(std::chrono::year_month month) {
  return fmt::format("audit_{:04}_{:02}", static_cast<int>(month.year()), static_cast<unsigned>(month.month()));
}

// CREATE TABLE … PARTITION OF would wait for all readers of the table, such as a backup, and block new ones.
void create_partition(Connection& connection, std::chrono::year_month month) {
  const auto start = [](std::chrono::year_month year_month) {
    return fmt::format("{:04}-{:02}-01 00:00:00+00", static_cast<int>(year_month.year()),
                       static_cast<unsigned>(year_month.month()));
  };
  const std::string name = partition_name(month);
  connection.execute(fmt::format("CREATE TABLE {} (LIKE audit INCLUDING DEFAULTS INCLUDING CONSTRAINTS)", name));
  connection.execute(fmt::format("ALTER TABLE audit ATTACH PARTITION {} FOR VALUES FROM ('{}') TO ('{}')", name,
                                 start(month), start(month + std::chrono::months(1))));
}

std::optional<ArchivePosition> read_archive_position(Connection& connection) {
  if (!has_table(connection, "migration")) return std::nullopt;
  const auto rows =
      connection.execute("SELECT cluster_id, release, audit, release_written, audit_written, revision FROM position");
  if (rows.empty()) return std::nullopt;
  const auto number = [&](int column) { return rows[0][column].as<std::uint64_t>(); };
  return ArchivePosition{.cluster_id = rows[0][0].as<std::string>(),
                         .complete_up_to = {.release_id = number(1), .audit_id = number(2)},
                         .high_water_mark = {.release_id = number(3), .audit_id = number(4)},
                         .revision = number(5)};
}

}  // namespace cc::archive
