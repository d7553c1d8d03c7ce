#include "store/state/apply/change_rules.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/text/text.h"
#include "model/team.h"
#include "model/weakened_rules.h"
#include "store/state/apply/apply_context.h"
#include "store/state/apply/errors.h"
#include "store/state/apply/json_text.h"
#include "store/state/tables/environment_rows.h"
#include "store/state/tables/team_rows.h"

namespace cc::state {
namespace {

std::unexpected<Error> frozen_error(const EffectiveChangeRules& rules, const ActiveFreeze& freeze) {
  const std::string until = format_timestamp(freeze.ends_at);
  MessageArg end = until;
  if (!freeze.reason.empty())
    end = errors::FreezeEndWithReason{.time = until, .reason = escape_unprintable(freeze.reason)};
  return fail(errors::EnvironmentFrozen{.environment = describe_rules_scope(rules), .until = end},
              to_json_string({{"rule", "freeze"}, {"until", until}, {"reason", freeze.reason}}));
}

std::unexpected<Error> missing_approvals_error(const ApplyContext& context, const EffectiveChangeRules& rules,
                                               std::uint32_t approvals) {
  const std::uint32_t needed = rules.approvals;
  const std::string details = to_json_string({{"rule", "approvals"}, {"approvals", approvals}, {"needed", needed}});
  if (!context.review)
    return fail(errors::ChangeRequestRequired{.environment = describe_rules_scope(rules), .needed = needed}, details);
  const std::uint64_t number = context.review->change_request_number;
  if (context.review->has_hidden_content)
    return fail(errors::ApprovalsOfSecretsMissing{.number = number, .approvals = approvals, .needed = needed}, details);
  return fail(errors::ApprovalsMissing{.number = number, .approvals = approvals, .needed = needed}, details);
}

}  // namespace

const EffectiveChangeRules& ChangeRulesCache::get_for_config(Database& database, const ConfigAddress& address) {
  auto known = applications_.find(address.application);
  if (known == applications_.end()) {
    const auto found = find_application(database, address.application);
    if (!found) return get_for_team(database, address.environment, "");
    known = applications_.emplace(address.application, *found).first;
  }
  const TeamByConfigName& owners = known->second.config_teams;
  const EffectiveChangeRules& base_rules = get_for_team(database, address.environment, known->second.team);
  const std::string owner_team(find_governing_team(owners, address.name));
  if (base_rules.name.empty() || (address.name.empty() ? owners.empty() : owner_team.empty())) return base_rules;

  const std::tuple<std::string, std::string, std::string> cache_key(address.environment, address.application,
                                                                    owner_team);
  if (const auto it = shared_config_rules_.find(cache_key); it != shared_config_rules_.end()) return it->second;
  EffectiveChangeRules rules = base_rules;
  std::set<std::string> done{known->second.team};
  for (const auto& [config, team] : owners) {
    if ((!owner_team.empty() && team != owner_team) || !done.insert(team).second) continue;
    for (const TeamRules& added : load_team_rules(database, team)) {
      if (added.environment != address.environment) continue;
      const bool had_steps = rules.team_requires_rollout_steps;
      rules = merge_team_rules(static_cast<const Environment&>(rules), team, added);
      rules.team_requires_rollout_steps = rules.team_requires_rollout_steps || had_steps;
    }
  }
  return shared_config_rules_.emplace(cache_key, std::move(rules)).first->second;
}

const EffectiveChangeRules& ChangeRulesCache::get_for_team(Database& database, const std::string& environment,
                                                           const std::string& team) {
  static const EffectiveChangeRules kNoRules{};
  if (const auto by_team = rules_.find(environment); by_team != rules_.end()) {
    if (const auto known = by_team->second.find(team); known != by_team->second.end()) return known->second;
  }
  for (const Environment& entry : load_environments(database)) {
    if (entry.name != environment) continue;
    const std::vector<TeamRules> team_rules = load_team_rules(database, team);
    const auto added = std::ranges::find(team_rules, environment, &TeamRules::environment);
    EffectiveChangeRules& rules = rules_[environment][team];
    rules = added != team_rules.end() ? merge_team_rules(entry, team, *added) : EffectiveChangeRules{entry};
    return rules;
  }
  return kNoRules;
}

const EffectiveChangeRules& get_change_rules(const ApplyContext& context, const ConfigAddress& address) {
  return context.apply_state.change_rules.get_for_config(context.db, address);
}

MessageArg describe_rules_scope(const EffectiveChangeRules& rules) {
  if (rules.team.empty()) return rules.name;
  return errors::EnvironmentOfTeam{.environment = rules.name, .team = rules.team};
}

std::uint32_t count_approvals(const ApplyContext& context, const std::string& address) {
  if (!context.review) return 0;
  const auto found = context.review->approvers_by_address.find(address);
  return found == context.review->approvers_by_address.end() ? 0 : static_cast<std::uint32_t>(found->second.size());
}

Result<> check_change_allowed(const ApplyContext& context, const ConfigAddress& address,
                              std::optional<Timestamp> effective_at) {
  if (!context.command.emergency_reason().empty()) return {};
  const EffectiveChangeRules& rules = get_change_rules(context, address);
  if (const auto freeze = find_active_freeze(rules.freezes, effective_at.value_or(context.now())))
    return frozen_error(rules, *freeze);
  if (rules.approvals == 0) return {};
  const std::uint32_t approvals = count_approvals(context, address.to_string());
  if (approvals < rules.approvals) return missing_approvals_error(context, rules, approvals);
  return {};
}

std::vector<std::string> find_rules_weakened_by_transfer(const ApplyContext& context, const std::string& from_team,
                                                         const std::string& to_team) {
  ChangeRulesCache& cache = context.apply_state.change_rules;
  std::set<std::string> names;
  for (const Environment& entry : load_environments(context.db)) {
    const std::vector<std::string> weakened =
        find_weakened_rules(cache.get_for_team(context.db, entry.name, from_team),
                            cache.get_for_team(context.db, entry.name, to_team), context.now());
    names.insert(weakened.begin(), weakened.end());
  }
  return std::vector<std::string>(names.begin(), names.end());
}

}  // namespace cc::state
