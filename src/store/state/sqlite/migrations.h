// The schema of the state file, in numbered steps (sql/state/NNNN_name.sql, embedded).
#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <utility>

#include "base/result.h"
#include "base/system/file.h"
#include "store/state/command_version.h"
#include "store/state/sqlite/database.h"

namespace cc::state {

using SchemaMigration = std::pair<std::string_view, std::string_view>;  // file name, SQL

// The steps of this version, in order.
std::span<const SchemaMigration> schema_migrations();

// corruption if the file is not a state, or was written by a newer version. An empty file is accepted.
// Changes nothing.
Result<> check_schema_supported(Database& database, const Path& file,
                                std::span<const SchemaMigration> steps = schema_migrations());

// Applies the steps that the file does not have yet, each in its own transaction. Same errors as
// check_schema_supported(), and corruption if the state uses a version of the commands above
// `supported_command_version`.
Result<> migrate_schema(Database& database, const Path& file,
                        std::uint32_t supported_command_version = max_supported_command_version(),
                        std::span<const SchemaMigration> steps = schema_migrations());

}  // namespace cc::state
