// The mappings of a move from Nacos. They decide where each config goes, so they are known before anything changes.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "cli/releases/transfer/move/move_run.h"
#include "model/name_mappings.h"

namespace cc::cli {

class MappingMove {
 public:
  MappingMove(MoveRun& run, NameMappings before);

  const NameMappings& after() const { return after_; }
  // Refuses mappings that would lead clients away from a config that was changed here.
  Result<> check(const MovedEnvironment& environment) const;
  // Asks before instances lose a config. Requires: the environments exist.
  Result<> apply();

 private:
  struct Change {
    Mapping wanted;  // an empty target: it is deleted
    std::string here;
  };
  Result<> send(const Mapping& mapping);

  MoveRun& run_;
  NameMappings before_, after_;
  std::vector<Change> changes_;
};

}  // namespace cc::cli
