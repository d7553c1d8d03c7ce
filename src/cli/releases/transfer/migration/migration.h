// The move of a whole Apollo or Nacos: apply URL --plan FILE, then apply FILE. Both return the exit status.
#pragma once

#include "base/result.h"
#include "cli/releases/transfer/import_options.h"
#include "cli/session.h"

namespace cc::cli {

// Changes neither server.
Result<int> plan_migration(Session& session, const ImportOptions& options);
// Ends with the verification. After an error or an interruption, the same call continues.
Result<int> execute_migration(Session& session, ImportOptions options);

}  // namespace cc::cli
