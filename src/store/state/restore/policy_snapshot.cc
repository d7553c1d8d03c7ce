#include "store/state/restore/policy_snapshot.h"

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "documents/schema/schema.h"
#include "model/weakened_rules.h"
#include "store/state/apply/apply_context.h"
#include "store/state/tables/environment_rows.h"
#include "store/state/tables/record_table.h"
#include "store/state/tables/team_rows.h"

namespace cc::state {
namespace {

bool has_environment(Database& database, std::string_view name) {
  return database.has_row("SELECT 1 FROM environment WHERE name = ?", std::string(name));
}

void append_missing(std::vector<std::string>& names, const std::vector<std::string>& more) {
  for (const std::string& name : more) {
    if (std::ranges::find(names, name) == names.end()) names.push_back(name);
  }
}

// Adds the rules that environments and teams have in common. `Rules` is Environment or TeamRules.
template <class Rules>
void add_change_rules(Rules& rules, const Rules& later, Timestamp now) {
  rules.approvals = std::max(rules.approvals, later.approvals);
  for (const FreezeWindow& freeze : later.freezes) {
    if (!find_weakened_rules({.freezes = {freeze}}, {.freezes = rules.freezes}, now).empty())
      rules.freezes.push_back(freeze);
  }
  if (later.steps) rules.steps = rules.steps ? merge_required_steps(*rules.steps, *later.steps) : later.steps;
}

void merge_environments(ApplyContext& context, const PolicySnapshot& snapshot) {
  for (const Environment& before : load_environments(context.db)) {
    const auto later = std::ranges::find(snapshot.environments, before.name, &Environment::name);
    if (later == snapshot.environments.end()) continue;
    // A new member does not compile until it is named here. If it is a rule, merge it below.
    const auto& [name, description, revision, created, order, color, production, refuse_warnings, approvals, freezes,
                 steps, exempt, anonymous_read] = *later;
    Environment after = before;
    add_change_rules(after, *later, context.now());
    after.production = before.production || production;
    after.anonymous_read = before.anonymous_read && anonymous_read;
    append_missing(after.refuse_warnings, refuse_warnings);
    if (steps) {  // A state without steps exempts everybody, whatever its list says.
      if (!before.steps) after.exempt_applications = exempt;
      std::erase_if(after.exempt_applications, [&](const std::string& application) {
        return std::ranges::find(exempt, application) == exempt.end();
      });
    }
    if (after != before) store_environment(context, before, after);
  }
}

void add_team_rules(ApplyContext& context, const std::string& team, const std::vector<TeamRules>& added) {
  const std::vector<TeamRules> stored = load_team_rules(context.db, team);
  for (const TeamRules& rules : added) {
    if (!has_environment(context.db, rules.environment)) continue;
    const auto found = std::ranges::find(stored, rules.environment, &TeamRules::environment);
    const TeamRules before = found != stored.end() ? *found : TeamRules{.environment = rules.environment};
    TeamRules after = before;
    add_change_rules(after, rules, context.now());
    if (after != before) store_team_rules(context, team, before, after);
  }
}

// Finds the new owner of what belongs to one team in the backup, and to another one in the later state.
class CustodianTeams {
 public:
  CustodianTeams(ApplyContext& context, const PolicySnapshot& snapshot) : context_(context), snapshot_(snapshot) {}

  // Returns a team without members that has the rules of both, or "" if neither has any. Either name may be empty.
  Result<std::string> get_or_create(const std::string& backup_team, const std::string& later_team) {
    const std::vector<TeamRules> backup_rules = load_team_rules(context_.db, backup_team);
    const auto found = snapshot_.rules_by_team.find(later_team);
    const auto later_rules = found != snapshot_.rules_by_team.end() ? found->second : std::vector<TeamRules>();
    if (backup_rules.empty() && later_rules.empty()) return std::string();
    std::string& name = names_[{backup_team, later_team}];
    if (!name.empty()) return name;
    do {
      name = fmt::format("restored-{}", ++last_number_);
    } while (snapshot_.rules_by_team.contains(name) || find_team(context_.db, name));
    log::PutTeam op;
    op.set_name(name);
    op.set_description(fmt::format("Keeps the rules of the team in the backup ({}) and before the restore ({})",
                                   backup_team.empty() ? "none" : backup_team,
                                   later_team.empty() ? "none" : later_team));
    TRYV(apply(context_, op));
    add_team_rules(context_, name, backup_rules);
    add_team_rules(context_, name, later_rules);
    return name;
  }

 private:
  ApplyContext& context_;
  const PolicySnapshot& snapshot_;
  std::map<std::pair<std::string, std::string>, std::string> names_;
  unsigned last_number_ = 0;
};

Result<> merge_config_teams(CustodianTeams& custodians, const TeamByConfigName& backup, const TeamByConfigName& later,
                            log::PutApplication& op) {
  TeamByConfigName owned = backup;
  owned.insert(later.begin(), later.end());
  for (const auto& [config, team] : owned) {
    if (backup.contains(config) && later.contains(config) && later.at(config) == team) continue;
    // A config without an owner can still have the rules of one that it overrides.
    TRY(const std::string custodian, custodians.get_or_create(std::string(find_governing_team(backup, config)),
                                                              std::string(find_governing_team(later, config))));
    if (custodian.empty() && !backup.contains(config)) continue;
    log::PutApplication::ConfigTeam& entry = *op.add_config_teams();
    entry.set_config(config);
    entry.set_team(custodian);
  }
  return {};
}

// An application that was deleted since the backup returns with its team. One that was created since is kept, empty,
// if its team has rules: otherwise its next publish would create it again without them.
Result<> merge_applications(ApplyContext& context, const PolicySnapshot& snapshot) {
  CustodianTeams custodians(context, snapshot);
  for (const auto& [name, later] : snapshot.applications) {
    const std::optional<Application> stored = find_application(context.db, name);
    const Application before = stored.value_or(Application{});
    log::PutApplication op;
    op.set_name(name);
    if (before.team != later.team) {
      TRY(const std::string custodian, custodians.get_or_create(before.team, later.team));
      if (custodian != before.team) op.set_team(custodian);
    }
    TRYV(merge_config_teams(custodians, before.config_teams, later.config_teams, op));
    const bool has_new_owner = op.has_team() || op.config_teams_size() != 0;
    std::vector<std::string> parsers = before.parsers;
    append_missing(parsers, later.parsers);
    op.set_parsers(CommaListCodec::write(parsers));
    if (has_new_owner || (stored && parsers != before.parsers)) TRYV(apply(context, op));
  }
  return {};
}

// Nodes skip a schema that they cannot parse, so a combination that exceeds a limit would refuse nothing. The later
// schema then stays alone.
std::string require_both_schemas(const std::string& backup, const std::string& later) {
  if (!schema::Schema::parse(backup) || !schema::Schema::parse(later)) return later;
  std::string both = schema::combine_schemas(std::array<std::string_view, 2>{backup, later});
  return schema::Schema::parse(both) ? both : later;
}

void merge_schemas(ApplyContext& context, const PolicySnapshot& snapshot) {
  for (const auto& [pattern, later] : snapshot.schemas_by_pattern) {
    const ConfigAddressParts scope = split_config_address(pattern);
    if (!scope.environment.contains('*') && !has_environment(context.db, scope.environment)) continue;
    const std::string backup = context.db.query_string("SELECT content FROM json_schema WHERE pattern = ?", pattern);
    if (backup == later) continue;
    store_schema(context, pattern, backup.empty() ? later : require_both_schemas(backup, later));
  }
}

}  // namespace

PolicySnapshot read_policy_snapshot(Database& database, Revision backup_revision) {
  PolicySnapshot snapshot{.environments = load_environments(database)};
  for (Team& team : load_teams(database))
    snapshot.rules_by_team[team.name] = std::move(team.rules);
  for (const Application& application : load_applications(database)) {
    snapshot.applications[application.name] = {
        .team = application.team, .config_teams = application.config_teams, .parsers = application.parsers};
  }
  for (RowCursor rows = database.query("SELECT pattern, content FROM json_schema WHERE revision > ?", backup_revision);
       rows.next();)
    snapshot.schemas_by_pattern.emplace(rows.get_string(0), rows.get_string(1));
  return snapshot;
}

Result<> merge_policy_snapshot(ApplyContext& context, const PolicySnapshot& snapshot) {
  merge_environments(context, snapshot);
  TRYV(merge_applications(context, snapshot));  // It needs the rules that the teams have in the backup.
  for (const auto& [team, rules] : snapshot.rules_by_team) {
    if (find_team(context.db, team)) add_team_rules(context, team, rules);
  }
  context.apply_state.policies = {};
  merge_schemas(context, snapshot);
  return {};
}

}  // namespace cc::state
