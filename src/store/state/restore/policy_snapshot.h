// Keeps a restore from lifting rules. Each change that the rules of the backup or those of the later state refuse is
// refused by the restored state (decision 0092).
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/result.h"
#include "model/team.h"
#include "model/types.h"

namespace cc::state {

class ApplyContext;
class Database;

// The rules that a later state of the cluster imposes on changes.
struct PolicySnapshot {
  struct ApplicationPolicy {
    std::string team{};
    TeamByConfigName config_teams{};
    std::vector<std::string> parsers{};  // They decide which warnings a content has, and how schemas read it.
  };
  std::vector<Environment> environments{};                        // Only their names and rules matter.
  std::map<std::string, std::vector<TeamRules>> rules_by_team{};  // Has every team.
  std::map<std::string, ApplicationPolicy> applications{};
  std::map<std::string, std::string> schemas_by_pattern{};  // Has those that were saved since the backup.
};

PolicySnapshot read_policy_snapshot(Database& database, Revision backup_revision);

// Adds the rules of `snapshot` to those of the state, and audits each change.
//
// An application or a shared config that has changed teams belongs to neither afterwards: the old team has lost it, and
// the new one could be an intruder's. If either has rules, it goes to a new team that has these rules and no members.
Result<> merge_policy_snapshot(ApplyContext& context, const PolicySnapshot& snapshot);

}  // namespace cc::state
