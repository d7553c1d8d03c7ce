// Reads the current state of an Apollo environment or Nacos namespace in a plan. Names are listed first and contents
// are fetched in batches, so that a migration needs little memory.
#pragma once

#include <functional>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "base/result.h"
#include "importers/apollo_client.h"
#include "importers/migration/plan.h"
#include "importers/source.h"
#include "model/name_mappings.h"

namespace cc::importers {

struct SourceEnvironment {
  std::vector<SourceConfig> configs{};                          // Listed without their contents.
  std::map<std::string, ClientAuthInfo> auth_by_application{};  // Keyed by target application.
  bool needs_credential = true;                                 // For any application, also one that it lacks.
  std::vector<ApolloApplication> apollo_applications{};
  // Fills in the contents of a batch copied from `configs`. Blocks.
  std::function<Result<>(std::span<SourceConfig>, const NeedsHistoryPredicate&)> fetch_configs{};
};

// Returns the source, as in model/migration.h, of an environment of the plan.
std::string make_source_id(const MigrationPlan& plan, const std::string& environment_name);

// Returns `base_options` with the URL and target of the given environment, which must be in the plan.
SourceOptions make_source_options(const MigrationPlan& plan, const std::string& environment_name,
                                  SourceOptions base_options);

// Connects to the source and lists the environment's configs. Blocks. `mappings` assigns addresses to Nacos configs.
Result<SourceEnvironment> fetch_source_environment(const MigrationPlan& plan, const std::string& environment_name,
                                                   const SourceOptions& base_options, const NameMappings& mappings);

}  // namespace cc::importers
