// The migration steps that determine who may read and change the configs.
#pragma once

#include <map>
#include <string>

#include "base/result.h"
#include "importers/migration/context.h"

namespace cc::importers {

using PasswordHashes = std::map<std::string, std::string>;  // by the user's name here; empty if it has no password

// Reads the users of the old server, and reports those that have changed there since the plan was written.
Result<PasswordHashes> read_accounts(MigrationContext& context);

// Migrates users, teams, applications and roles. Fills MigrationContext::applications.
Result<> migrate_ownership(MigrationContext& context, const PasswordHashes& password_hashes,
                           const EnvironmentMigrations& environments);

// Migrates access keys and anonymous read access. Sets EnvironmentMigration::is_open.
Result<> migrate_client_access(MigrationContext& context, EnvironmentMigration& environment);

}  // namespace cc::importers
