// The schema of the archive (sql/archive/), and its position.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "base/result.h"
#include "model/types.h"
#include "server/archive/connection.h"
#include "store/state/feed/change_feed.h"

namespace cc::archive {

// Creates or migrates the schema in one transaction. Several nodes may call it concurrently. Fails with unavailable if
// a newer version of the product wrote the schema.
Result<> apply_schema_migrations(Connection& connection);
// The current version, 0 if there is no schema. Same errors as apply_schema_migrations().
Result<std::uint64_t> read_schema_version(Connection& connection);

// The version that apply_schema_migrations() creates.
std::uint64_t latest_schema_version();
// Fails with unavailable if `version` is newer than latest_schema_version().
Result<> check_schema_supported(std::uint64_t version);

// The steps of apply_schema_migrations(), for the open transaction. Tables are those of the first schema of its
// search_path. Waits until no other transaction creates or replaces the archive, and keeps them waiting.
void lock_schema(Connection& connection);
// Creates the schema config_center unless it exists.
void create_schema(Connection& connection);
// Changes the tables from one version to a later one. With `from_version` 0 it creates them.
void migrate_tables(Connection& connection, std::uint64_t from_version, std::uint64_t to_version);

// Returns the name of the `audit` table's partition for a month in UTC, such as "audit_2026_11".
std::string partition_name(std::chrono::year_month month);
void create_partition(Connection& connection, std::chrono::year_month month);

// Whether the schema config_center has a table with this name.
bool has_table(Connection& connection, const std::string& name);

struct ArchivePosition {
  std::string cluster_id;
  state::FeedPosition complete_up_to;   // the archive is complete up to here
  state::FeedPosition high_water_mark;  // the latest position ever: greater than `complete_up_to` during a rebuild
  Revision revision = 0;                // complete up to this revision
  bool is_rebuilding() const { return is_behind(complete_up_to, high_water_mark); }
};
// Returns nullopt until a node has created the archive.
std::optional<ArchivePosition> read_archive_position(Connection& connection);

}  // namespace cc::archive
