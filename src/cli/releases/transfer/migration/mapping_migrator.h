// The mappings of a move from Nacos. They decide where each config goes, so they are known before anything changes.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "cli/releases/transfer/migration/migration_context.h"
#include "model/name_mappings.h"

namespace cc::cli {

class MappingMigrator {
 public:
  MappingMigrator(MigrationContext& context, NameMappings current);

  const NameMappings& planned_mappings() const { return planned_; }
  // Refuses mappings that would lead clients away from a config that was changed here.
  Result<> check_conflicts(const EnvironmentMigration& environment) const;
  // Asks before instances lose a config. Requires: the environments exist.
  Result<> apply();

 private:
  struct Change {
    Mapping desired;  // an empty target: it is deleted
    std::string current_target;
  };
  Result<> put_mapping(const Mapping& mapping);

  MigrationContext& context_;
  NameMappings current_, planned_;
  std::vector<Change> changes_;
};

}  // namespace cc::cli
