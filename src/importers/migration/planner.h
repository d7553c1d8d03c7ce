// Proposes a migration plan by querying a running server. Both functions block. Roles that cover only part of an
// application are not migrated.
#pragma once

#include <set>
#include <string>

#include "base/result.h"
#include "importers/migration/plan.h"
#include "importers/source.h"
#include "model/name_mappings.h"

namespace cc::importers {

// With SourceOptions::user, the URL is the portal, which has all environments, users and roles. Otherwise it is the
// config service of one environment, or its admin service if `config_service_url` is not empty.
Result<MigrationPlan> plan_apollo_migration(const SourceOptions& options, const std::string& config_service_url);

// Returns the users that the portal at SourceOptions::url has disabled.
Result<std::set<std::string>> fetch_disabled_apollo_users(const SourceOptions& options);

// `mappings` and `environments` are those that already exist in the target cluster. `whole_groups` are not split.
Result<MigrationPlan> plan_nacos_migration(const SourceOptions& options, const NameMappings& mappings,
                                           const std::set<std::string>& environments,
                                           const std::set<std::string>& whole_groups);

}  // namespace cc::importers
