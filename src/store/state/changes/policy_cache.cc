#include "store/state/changes/policy_cache.h"

#include <algorithm>
#include <set>
#include <utility>

#include "model/team.h"
#include "model/weakened_rules.h"
#include "store/state/apply/apply_context.h"
#include "store/state/tables/environment_rows.h"
#include "store/state/tables/team_rows.h"

namespace cc::state {

const Policy& PolicyCache::get_for_config(Database& database, const ConfigAddress& address) {
  auto known = applications_.find(address.application);
  if (known == applications_.end()) {
    const auto found = find_application(database, address.application);
    if (!found) return get_for_team(database, address.environment, "");
    known = applications_.emplace(address.application, *found).first;
  }
  const TeamByConfigName& owners = known->second.config_teams;
  const Policy& base_rules = get_for_team(database, address.environment, known->second.team);
  const std::string owner_team(find_governing_team(owners, address.name));
  if (base_rules.name.empty() || (address.name.empty() ? owners.empty() : owner_team.empty())) return base_rules;

  const std::tuple<std::string, std::string, std::string> cache_key(address.environment, address.application,
                                                                    owner_team);
  if (const auto it = shared_config_rules_.find(cache_key); it != shared_config_rules_.end()) return it->second;
  Policy rules = base_rules;
  if (owner_team != known->second.team) rules.has_quick_rollback = false;
  std::set<std::string> done{known->second.team};
  for (const auto& [config, team] : owners) {
    if ((!owner_team.empty() && team != owner_team) || !done.insert(team).second) continue;
    for (const TeamRules& added : load_team_rules(database, team)) {
      if (added.environment == address.environment) rules = merge_team_rules(std::move(rules), team, added);
    }
  }
  return shared_config_rules_.emplace(cache_key, std::move(rules)).first->second;
}

const Policy& PolicyCache::get_for_team(Database& database, const std::string& environment, const std::string& team) {
  static const Policy kNoRules{};
  if (const auto by_team = rules_.find(environment); by_team != rules_.end()) {
    if (const auto known = by_team->second.find(team); known != by_team->second.end()) return known->second;
  }
  for (const Environment& entry : load_environments(database)) {
    if (entry.name != environment) continue;
    const std::vector<TeamRules> team_rules = load_team_rules(database, team);
    const auto added = std::ranges::find(team_rules, environment, &TeamRules::environment);
    Policy& rules = rules_[environment][team];
    rules = added != team_rules.end() ? merge_team_rules(Policy{entry}, team, *added) : Policy{entry};
    rules.has_quick_rollback = entry.allow_quick_rollback && added != team_rules.end() && added->quick_rollback;
    return rules;
  }
  return kNoRules;
}

const Policy& get_policy(const ApplyContext& context, const ConfigAddress& address) {
  return context.apply_state.policies.get_for_config(context.db, address);
}

Result<> check_change_allowed(const ApplyContext& context, const ConfigAddress& address) {
  static const Change kUnreviewed{};
  const ChangeFacts facts{
      .now = context.now(), .is_emergency = !context.command.emergency_reason().empty(), .reaches_instances = false};
  TRYV(evaluate_policy(get_policy(context, address), kUnreviewed, ChangeAction::publish, facts));
  return {};
}

std::vector<std::string> find_rules_weakened_by_transfer(const ApplyContext& context, const std::string& from_team,
                                                         const std::string& to_team) {
  PolicyCache& cache = context.apply_state.policies;
  std::set<std::string> names;
  for (const Environment& entry : load_environments(context.db)) {
    const Policy& from = cache.get_for_team(context.db, entry.name, from_team);
    const Policy& to = cache.get_for_team(context.db, entry.name, to_team);
    const std::vector<std::string> weakened = find_weakened_rules(from, to, context.now());
    if (to.has_quick_rollback && !from.has_quick_rollback) names.emplace("quick_rollback");
    names.insert(weakened.begin(), weakened.end());
  }
  return std::vector<std::string>(names.begin(), names.end());
}

}  // namespace cc::state
