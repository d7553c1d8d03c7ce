// Migrates the configs of one environment, with their clusters, histories, drafts and gray releases.
#pragma once

#include "base/result.h"
#include "importers/migration/context.h"

namespace cc::importers {

// Commits small batches in sequence, so that other changes are not starved. Does not fetch the history of configs that
// are already up to date.
// requires: migrate_ownership() has run
Result<> migrate_configs(MigrationContext& context, const EnvironmentMigration& environment);

}  // namespace cc::importers
