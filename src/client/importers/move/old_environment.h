// An environment of Apollo or a namespace of Nacos that a plan names, as it is now. The names come first, and the
// contents in parts, so a move needs little memory.
#pragma once

#include <functional>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "base/result.h"
#include "client/importers/apollo_server.h"
#include "client/importers/move/plan.h"
#include "client/importers/source.h"
#include "model/name_mappings.h"

namespace cc::importers {

struct OldEnvironment {
  std::string source{};                          // model/migration.h
  std::vector<Config> configs{};                 // without contents
  std::map<std::string, ClientAccess> access{};  // by application here
  std::vector<ApolloApplication> apollo_applications{};
  // Completes copies of `configs`.
  std::function<Result<>(std::span<Config>, const NeedsHistory&)> read{};
};

// `credentials`, with the address and the target of this environment of the plan.
Options options_for(const MovePlan& plan, const std::string& name, Options credentials);

Result<OldEnvironment> list_environment(const MovePlan& plan, const std::string& name, const Options& credentials,
                                        const NameMappings& mappings);

}  // namespace cc::importers
