#include "store/state/sqlite/migrations.h"

#include <charconv>

#include <fmt/format.h>

#include "embedded/state_migrations.h"
#include "store/state/sqlite/convert_to_changes.h"
#include "store/state/sqlite/errors.h"
#include "store/state/sqlite/schema_version.h"

namespace cc::state {
namespace {

constexpr std::int64_t kApplicationId = 0x43437331;  // "CCs1", in the header of the file

std::int64_t parse_migration_number(std::string_view file_name) {
  std::int64_t number = 0;
  std::from_chars(file_name.data(), file_name.data() + file_name.size(), number);
  return number;
}

void run_in_transaction(Database& database, const auto& work) {
  database.execute_script("BEGIN IMMEDIATE");
  try {
    work();
    database.execute_script("COMMIT");
  } catch (const std::exception&) {
    database.roll_back();
    throw;
  }
}

}  // namespace

std::span<const SchemaMigration> schema_migrations() {
  return embedded::state_migrations;
}

std::int64_t latest_schema_version() {
  return parse_migration_number(schema_migrations().back().first);
}

Result<> check_schema_supported(Database& database, const Path& file, std::span<const SchemaMigration> migrations) {
  const auto application = static_cast<std::int64_t>(database.query_uint("PRAGMA application_id"));
  const auto version = static_cast<std::int64_t>(database.query_uint("PRAGMA user_version"));
  const bool empty = database.query_uint("SELECT count(*) FROM sqlite_master") == 0;
  if (empty ? application != 0 || version != 0 : application != kApplicationId) {
    return fail(errors::NotAStateFile{.file = file.string()});
  }
  if (const std::int64_t latest = parse_migration_number(migrations.back().first); version > latest) {
    return fail(errors::StateSchemaTooNew{.file = file.string(), .version = version, .known = latest});
  }
  return {};
}

Result<> migrate_schema(Database& database, const Path& file, std::uint32_t supported_command_version,
                        std::span<const SchemaMigration> migrations) {
  TRYV(check_schema_supported(database, file, migrations));
  const auto version = static_cast<std::int64_t>(database.query_uint("PRAGMA user_version"));
  for (const auto& [name, sql] : migrations) {
    const std::int64_t number = parse_migration_number(name);
    if (number <= version) continue;
    run_in_transaction(database, [&] {
      // DROP TABLE moves root pages. SQLite would never write one that is new and free again, so a snapshot would find
      // it without a checksum.
      database.execute_script("PRAGMA secure_delete = ON");
      database.execute_script(std::string(sql));
      if (number == kChangesSchemaVersion) convert_to_changes(database);
      database.execute_script("PRAGMA incremental_vacuum; PRAGMA secure_delete = FAST");
      database.execute_script(
          fmt::format("PRAGMA application_id = {}; PRAGMA user_version = {}", kApplicationId, number));
    });
  }
  if (parse_migration_number(migrations.back().first) >= latest_schema_version() && lacks_overlays(database))
    run_in_transaction(database, [&] { build_missing_overlays(database); });
  // A release can apply commands differently although it has the same schema.
  if (const std::uint64_t used = database.query_uint("SELECT version FROM position");
      used > supported_command_version) {
    return fail(
        errors::StateCommandsTooNew{.file = file.string(), .version = used, .known = supported_command_version});
  }
  return {};
}

}  // namespace cc::state
