#include "store/state/apply/change_rules.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/text/text.h"
#include "model/team.h"
#include "model/weakened_rules.h"
#include "store/state/apply/apply_context.h"
#include "store/state/apply/environment_rows.h"
#include "store/state/apply/errors.h"
#include "store/state/apply/json_text.h"
#include "store/state/queries/read_teams.h"

namespace cc::state {
namespace {

std::unexpected<Error> frozen(const ChangeRules& rules, const Frozen& freeze) {
  const std::string until = format_time(freeze.until);
  ErrorValue end = until;
  if (!freeze.reason.empty()) end = errors::FreezeEndWithReason{.time = until, .reason = printable(freeze.reason)};
  return fail(errors::EnvironmentFrozen{.environment = place_of_rules(rules), .until = end},
              json_text({{"rule", "freeze"}, {"until", until}, {"reason", freeze.reason}}));
}

std::unexpected<Error> not_approved(const ApplyContext& context, const ChangeRules& rules, std::uint32_t approvals) {
  const std::uint32_t needed = rules.approvals;
  const std::string details = json_text({{"rule", "approvals"}, {"approvals", approvals}, {"needed", needed}});
  if (!context.reviewed)
    return fail(errors::ChangeRequestRequired{.environment = place_of_rules(rules), .needed = needed}, details);
  const std::uint64_t number = context.reviewed->number;
  if (context.reviewed->hidden)
    return fail(errors::ApprovalsOfSecretsMissing{.number = number, .approvals = approvals, .needed = needed}, details);
  return fail(errors::ApprovalsMissing{.number = number, .approvals = approvals, .needed = needed}, details);
}

}  // namespace

const ChangeRules& ChangeRulesCache::of(Database& database, const ConfigKey& key) {
  auto known = applications_.find(key.application);
  if (known == applications_.end()) {
    const auto found = find_application(database, key.application);
    if (!found) return of_team(database, key.environment, "");
    known = applications_.emplace(key.application, *found).first;
  }
  const ConfigTeams& owners = known->second.config_teams;
  const ChangeRules& usual = of_team(database, key.environment, known->second.team);
  const std::string wanted(team_with_rules_for(owners, key.name));
  if (usual.name.empty() || (key.name.empty() ? owners.empty() : wanted.empty())) return usual;

  const std::tuple<std::string, std::string, std::string> place(key.environment, key.application, wanted);
  if (const auto at = with_owners_.find(place); at != with_owners_.end()) return at->second;
  ChangeRules rules = usual;
  std::set<std::string> done{known->second.team};
  for (const auto& [config, team] : owners) {
    if ((!wanted.empty() && team != wanted) || !done.insert(team).second) continue;
    for (const TeamRules& added : rules_of_team(database, team)) {
      if (added.environment != key.environment) continue;
      const bool had_steps = rules.team_has_steps;
      rules = rules_with_team(static_cast<const Environment&>(rules), team, added);
      rules.team_has_steps = rules.team_has_steps || had_steps;
    }
  }
  return with_owners_.emplace(place, std::move(rules)).first->second;
}

const ChangeRules& ChangeRulesCache::of_team(Database& database, const std::string& environment,
                                             const std::string& team) {
  static const ChangeRules kNoRules{};
  if (const auto by_team = rules_.find(environment); by_team != rules_.end()) {
    if (const auto known = by_team->second.find(team); known != by_team->second.end()) return known->second;
  }
  for (const Environment& each : all_environments(database)) {
    if (each.name != environment) continue;
    const std::vector<TeamRules> all = rules_of_team(database, team);
    const auto added = std::ranges::find(all, environment, &TeamRules::environment);
    ChangeRules& rules = rules_[environment][team];
    rules = added != all.end() ? rules_with_team(each, team, *added) : ChangeRules{each};
    return rules;
  }
  return kNoRules;
}

const ChangeRules& rules_for(const ApplyContext& context, const ConfigKey& key) {
  return context.cursor.change_rules.of(context.db, key);
}

ErrorValue place_of_rules(const ChangeRules& rules) {
  if (rules.team.empty()) return rules.name;
  return errors::EnvironmentOfTeam{.environment = rules.name, .team = rules.team};
}

std::uint32_t approvals_for(const ApplyContext& context, const std::string& key) {
  if (!context.reviewed) return 0;
  const auto found = context.reviewed->approvers.find(key);
  return found == context.reviewed->approvers.end() ? 0 : static_cast<std::uint32_t>(found->second.size());
}

Result<> check_change_allowed(const ApplyContext& context, const ConfigKey& key, std::optional<Wall> when) {
  if (!context.command.emergency().empty()) return {};
  const ChangeRules& rules = rules_for(context, key);
  if (const auto freeze = frozen_at(rules.freezes, when.value_or(context.now()))) return frozen(rules, *freeze);
  if (rules.approvals == 0) return {};
  const std::uint32_t approvals = approvals_for(context, key.to_string());
  if (approvals < rules.approvals) return not_approved(context, rules, approvals);
  return {};
}

std::vector<std::string> rules_weakened_by_move(const ApplyContext& context, const std::string& from,
                                                const std::string& to) {
  ChangeRulesCache& cache = context.cursor.change_rules;
  std::set<std::string> names;
  for (const Environment& each : all_environments(context.db)) {
    const std::vector<std::string> here = weakened_rules(cache.of_team(context.db, each.name, from),
                                                         cache.of_team(context.db, each.name, to), context.now());
    names.insert(here.begin(), here.end());
  }
  return std::vector<std::string>(names.begin(), names.end());
}

}  // namespace cc::state
