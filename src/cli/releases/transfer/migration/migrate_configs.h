// The configs of one environment of a move, with their clusters, histories, drafts and gray releases.
#pragma once

#include "base/result.h"
#include "cli/releases/transfer/migration/migration_context.h"

namespace cc::cli {

// In small revisions, one after the other, so that other changes get their turn. Reads no history of a config that
// already has its content here. Requires: migrate_ownership()
Result<> migrate_configs(MigrationContext& context, const EnvironmentMigration& environment);

}  // namespace cc::cli
