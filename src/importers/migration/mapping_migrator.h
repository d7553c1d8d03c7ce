// Migrates the name mappings for Nacos. They determine each config's address, so they are planned before any change.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "importers/migration/context.h"
#include "model/name_mappings.h"

namespace cc::importers {

class MappingMigrator {
 public:
  // `context` must outlive the migrator.
  explicit MappingMigrator(MigrationContext& context);

  const NameMappings& planned_mappings() const { return planned_; }
  // Fails if the planned mappings would redirect clients away from a config that was modified locally.
  Result<> check_conflicts(const EnvironmentMigration& environment) const;
  // Saves the planned mappings. Prompts for confirmation if instances would lose a config.
  // requires: the environments exist
  Result<> apply();

 private:
  struct Change {
    NameMappingEntry desired;  // an empty target deletes the mapping
    std::string current_target;
  };
  Result<> put_mapping(const NameMappingEntry& mapping);

  MigrationContext& context_;
  NameMappings planned_;
  std::vector<Change> changes_;
};

}  // namespace cc::importers
