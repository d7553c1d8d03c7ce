// Migrates a whole Apollo or Nacos server in two steps: `apply URL --plan FILE`, then `apply FILE`. Both functions
// block until they are done, and return the exit status.
#pragma once

#include "base/result.h"
#include "cli/releases/transfer/import_options.h"
#include "cli/session.h"

namespace cc::cli {

// Writes the plan file, without changing either server.
Result<int> plan_migration(Session& session, const ImportOptions& options);
// Executes the plan and verifies the result. After an error or interruption, calling it again resumes the migration.
Result<int> execute_migration(Session& session, ImportOptions options);

}  // namespace cc::cli
