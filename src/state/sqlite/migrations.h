// The schema of the state file, in numbered steps (sql/state/NNNN_name.sql, embedded).
#pragma once

#include <cstdint>

#include "base/result.h"
#include "base/system/file.h"
#include "state/command_version.h"
#include "state/sqlite/database.h"

namespace cc::state {

// Migrates the schema, each step in its own transaction. corruption when the file is not a state, or of a newer product
// version.
Result<> migrate(Database& database, const Path& file, std::uint32_t known_version = kNewestVersion);

}  // namespace cc::state
