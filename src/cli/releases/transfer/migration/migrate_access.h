// The migration steps that determine who may read and change the configs.
#pragma once

#include <map>
#include <string>

#include "base/result.h"
#include "cli/releases/transfer/migration/migration_context.h"

namespace cc::cli {

// Returns true if a migration created the user or team. `resource_kind` is "user" or "team".
bool is_created_by_migration(const ImportStateStore& import_state, const std::string& resource_kind,
                             const std::string& name);

// Migrates users, teams, applications and roles. Fills MigrationContext::applications.
Result<> migrate_ownership(MigrationContext& context, const std::map<std::string, std::string>& password_hashes,
                           const EnvironmentMigrations& environments);

// Migrates access keys and anonymous read access.
Result<> migrate_client_access(MigrationContext& context, const EnvironmentMigration& environment);

}  // namespace cc::cli
