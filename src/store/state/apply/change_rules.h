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
#include "model/change_rules.h"
#include "model/types.h"

namespace cc::state {

class ApplyContext;
class Database;

// Reads rules when they are first needed, so that a publish costs the same with any number of teams. It keeps only
// environments and applications that exist, and must be replaced when one of them or the rules of a team change.
class ChangeRulesCache {
 public:
  // The references are valid as long as this object. A key without a name stands for all configs of its application.
  const ChangeRules& get_for_config(Database& database, const ConfigAddress& address);
  // For all applications of the team; "": for those without one.
  const ChangeRules& get_for_team(Database& database, const std::string& environment, const std::string& team);

 private:
  std::unordered_map<std::string, Application> applications_;  // by name
  // Of shared configs: by environment, application and owner; "" for all owners.
  std::map<std::tuple<std::string, std::string, std::string>, ChangeRules> shared_config_rules_;
  std::unordered_map<std::string, std::unordered_map<std::string, ChangeRules>> rules_;  // by environment and team
};

const ChangeRules& get_change_rules(const ApplyContext& context, const ConfigAddress& address);
// For errors: the name of the environment, with that of the team if it adds rules.
ErrorValue describe_rules_scope(const ChangeRules& rules);

// The valid approvals that the command has for this config: ApplyContext::reviewed.
std::uint32_t count_approvals(const ApplyContext& context, const std::string& address);

// Must be called before the first write by every handler that changes a published config, or the release of its
// instances. permission_denied, with a solution, in a freeze time, or if the config has too few approvals. Emergencies
// are allowed. A key without a name stands for a change that no change request can contain. `time`: checks another time
// than that of the command.
Result<> check_change_allowed(const ApplyContext& context, const ConfigAddress& address,
                              std::optional<Timestamp> time = {});

// The rules that permit more in some environment for an application that moves between these teams, as
// find_weakened_rules() names them.
std::vector<std::string> find_rules_weakened_by_transfer(const ApplyContext& context, const std::string& from_team,
                                                         const std::string& to_team);

}  // namespace cc::state
