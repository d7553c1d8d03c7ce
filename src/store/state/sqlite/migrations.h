// Migrates the schema of the state file. The numbered steps are embedded from sql/state/NNNN_name.sql.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <utility>

#include "base/result.h"
#include "base/system/file.h"
#include "store/state/program_traits.h"
#include "store/state/sqlite/database.h"

namespace cc::state {

using SchemaMigration = std::pair<std::string_view, std::string_view>;  // file name, SQL

// Returns this binary's migrations in order.
std::span<const SchemaMigration> schema_migrations();

// Fails with corruption if the file is not a state or was written by a newer version. Accepts an empty file. Changes
// nothing.
Result<> check_schema_supported(Database& database, const Path& file,
                                std::span<const SchemaMigration> migrations = schema_migrations());

// Applies the missing steps. Each commits together with its version number, so an interrupted migration resumes safely.
// Fails like check_schema_supported(), and with corruption if the state's command version is above
// `supported_command_version`.
Result<> migrate_schema(Database& database, const Path& file,
                        std::uint32_t supported_command_version = program_traits.max_command_version,
                        std::span<const SchemaMigration> migrations = schema_migrations());

}  // namespace cc::state
