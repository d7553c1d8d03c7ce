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

// Loads rules lazily, so the cost of a publish does not depend on the number of teams. It caches only environments and
// applications that exist, and must be replaced when one of them or a team's rules change. Returned references stay
// valid until then. Not thread-safe.
class ChangeRulesCache {
 public:
  // Returns the combined rules for a config. An address without a name stands for all configs of its application.
  const EffectiveChangeRules& get_for_config(Database& database, const ConfigAddress& address);
  // Returns the rules for the team's applications, or for applications without a team if `team` is empty.
  const EffectiveChangeRules& get_for_team(Database& database, const std::string& environment, const std::string& team);

 private:
  std::unordered_map<std::string, Application> applications_;  // by name
  // Keyed by environment, application and owning team, where "" stands for all owners.
  std::map<std::tuple<std::string, std::string, std::string>, EffectiveChangeRules> shared_config_rules_;
  // By environment and team.
  std::unordered_map<std::string, std::unordered_map<std::string, EffectiveChangeRules>> rules_;
};

const EffectiveChangeRules& get_change_rules(const ApplyContext& context, const ConfigAddress& address);
// Returns the environment's name for an error message, with the team's name if the team adds rules.
MessageArg describe_rules_scope(const EffectiveChangeRules& rules);

// Returns the number of valid approvals for this config in ApplyContext::review.
std::uint32_t count_approvals(const ApplyContext& context, const std::string& address);

// Fails with permission_denied, and advice, during a freeze or if the config has too few approvals. Emergencies always
// pass. Every handler that changes a published config, or which release its instances get, must call this before its
// first write. An address without a name stands for a change that no change request can contain. `effective_at`
// defaults to the command's time.
Result<> check_change_allowed(const ApplyContext& context, const ConfigAddress& address,
                              std::optional<Timestamp> effective_at = {});

// Returns the rules that become weaker in any environment when an application moves between these teams, named as by
// find_weakened_rules().
std::vector<std::string> find_rules_weakened_by_transfer(const ApplyContext& context, const std::string& from_team,
                                                         const std::string& to_team);

}  // namespace cc::state
