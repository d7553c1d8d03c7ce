// Decides which rules apply to changes of published configs: the required approvals, freeze times and steps of the
// environment, those of the application's team, and those of the team that owns a shared config.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <unordered_map>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "model/changes/policy.h"
#include "model/types.h"

namespace cc::state {

class ApplyContext;
class Database;

// Loads rules lazily, so the cost of a publish does not depend on the number of teams. It caches only environments and
// applications that exist, and must be replaced when one of them or a team's rules change. Returned references stay
// valid until then. Not thread-safe.
class PolicyCache {
 public:
  // Returns the combined rules for a config. An address without a name stands for all configs of its application.
  const Policy& get_for_config(Database& database, const ConfigAddress& address);
  // Returns the rules for the team's applications, or for applications without a team if `team` is empty.
  const Policy& get_for_team(Database& database, const std::string& environment, const std::string& team);

 private:
  std::unordered_map<std::string, Application> applications_;  // by name
  // Keyed by environment, application and owning team, where "" stands for all owners.
  std::map<std::tuple<std::string, std::string, std::string>, Policy> shared_config_rules_;
  // By environment and team.
  std::unordered_map<std::string, std::unordered_map<std::string, Policy>> rules_;
};

const Policy& get_policy(const ApplyContext& context, const ConfigAddress& address);

// Asks evaluate_policy() whether something that cannot be reviewed may alter what the application's instances read,
// such as a mapping. The address has no name.
Result<> check_change_allowed(const ApplyContext& context, const ConfigAddress& address);

// Returns the rules that become weaker in any environment when an application moves between these teams, named as by
// find_weakened_rules().
std::vector<std::string> find_rules_weakened_by_transfer(const ApplyContext& context, const std::string& from_team,
                                                         const std::string& to_team);

}  // namespace cc::state
