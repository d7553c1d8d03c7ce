// An environment of Apollo or a namespace of Nacos that a plan names, as it is now. The names come first, and the
// contents in parts, so a move needs little memory.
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
  std::string source_id{};                                      // model/migration.h
  std::vector<SourceConfig> configs{};                          // without contents
  std::map<std::string, ClientAuthInfo> auth_by_application{};  // by application here
  std::vector<ApolloApplication> apollo_applications{};
  // Completes copies of `configs`.
  std::function<Result<>(std::span<SourceConfig>, const HistoryFilter&)> fetch_configs{};
};

// `credentials`, with the address and the target of this environment of the plan.
SourceOptions make_source_options(const MigrationPlan& plan, const std::string& environment_name,
                                  SourceOptions credentials);

Result<SourceEnvironment> list_source_environment(const MigrationPlan& plan, const std::string& environment_name,
                                                  const SourceOptions& credentials, const NameMappings& mappings);

}  // namespace cc::importers
