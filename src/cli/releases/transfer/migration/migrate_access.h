// The steps of a move that decide who may read and change the configs.
#pragma once

#include <map>
#include <string>

#include "base/result.h"
#include "cli/releases/transfer/migration/migration_context.h"

namespace cc::cli {

// Whether a move has created the user or the team. `kind`: "user" or "team".
bool is_created_by_migration(const ImportMarkStore& marks, const std::string& kind, const std::string& name);

// Users, teams, applications and roles. Fills MigrationContext::applications.
Result<> migrate_ownership(MigrationContext& context, const std::map<std::string, std::string>& password_hashes,
                           const EnvironmentMigrations& environments);

// Access keys, and reading without one.
Result<> migrate_client_access(MigrationContext& context, const EnvironmentMigration& environment);

}  // namespace cc::cli
