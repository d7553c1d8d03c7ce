// Proposes the plan of a move. A role that Apollo or Nacos gives for only a part of an application stays behind.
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

// `mappings` and `environments`: those of the cluster.
Result<MigrationPlan> plan_nacos_migration(const SourceOptions& options, const NameMappings& mappings,
                                           const std::set<std::string>& environments);

}  // namespace cc::importers
