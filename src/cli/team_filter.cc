#include "cli/team_filter.h"

#include <algorithm>
#include <utility>

#include <CLI/CLI.hpp>
#include <fnmatch.h>

#include "base/errors.h"
#include "cli/errors.h"
#include "cli/suggestion.h"
#include "contract/cluster/instances.h"
#include "contract/configs/configs.h"
#include "contract/identity/access_keys.h"
#include "contract/identity/login.h"
#include "contract/identity/teams.h"
#include "contract/schemas/schemas.h"
#include "contract/scopes/applications.h"
#include "contract/subscriptions/subscriptions.h"
#include "model/team.h"

namespace cc::cli {
namespace {

// `known` has the teams of the visible applications. A team without such applications is known to its members, to
// those who inspect it, and to those who have a role for it.
Result<> check_team_is_visible(Session& session, const std::string& team, std::vector<std::string> known) {
  if (std::ranges::count(known, team) != 0) return {};
  TRY(const auto caller, session.call(contract::kWhoAmI));
  for (const Grant& grant : caller.grants)
    known.push_back(grant.scope.team);
  TRY(const auto teams, session.list_all(contract::kListTeams));
  for (const contract::TeamResponse& listed : teams)
    known.push_back(listed.name);
  if (std::ranges::count(known, team) != 0) return {};
  std::erase(known, "");
  Error error = errors::TeamNotVisible{.name = team};
  const std::string suggestion = suggest_name(team, known);
  return fail(suggestion.empty() ? error : std::move(error).with_advice(errors::DidYouMean{.name = suggestion}));
}

}  // namespace

Result<TeamFilter> TeamFilter::load(Session& session, const std::string& team) {
  TeamFilter filter;
  if (team.empty()) return filter;
  filter.team_ = team;
  TRY(const auto applications, session.list_all(contract::kListApplications));
  std::vector<std::string> known;
  for (const Application& application : applications) {
    known.push_back(application.team);
    if (application.team == team) filter.applications_.insert(application.name);
    if (application.config_teams.empty()) continue;
    filter.shared_application_ = application.name;
    filter.config_teams_ = application.config_teams;
    for (const auto& [config, owner] : application.config_teams)
      known.push_back(owner);
  }
  TRYV(check_team_is_visible(session, team, std::move(known)));
  return filter;
}

bool TeamFilter::accepts_config(std::string_view address) const {
  const ConfigAddressParts parts = split_config_address(address);
  return accepts_application(parts.application) ||
         (parts.application == shared_application_ &&
          find_governing_team(config_teams_, std::string(parts.name)) == team_);
}

bool TeamFilter::accepts(const Application& application) const {
  return accepts_application(application.name);
}

bool TeamFilter::accepts(const contract::ConfigInfo& config) const {
  return accepts_config(config.address);
}

bool TeamFilter::accepts(const Draft& draft) const {
  return accepts_config(draft.address);
}

bool TeamFilter::accepts(const contract::Instance& instance) const {
  return accepts_config(instance.address) ||
         std::ranges::any_of(instance.configs, [this](const auto& config) { return accepts_config(config.address); });
}

bool TeamFilter::accepts(const contract::AccessKeyResponse& key) const {
  return team_.empty() || key.key.team == team_ ||
         std::ranges::any_of(key.key.applications, [this](const auto& name) { return accepts_application(name); });
}

bool TeamFilter::accepts(const contract::SubscriptionResponse& subscription) const {
  return subscription.team == team_ || accepts_application(subscription.application);
}

bool TeamFilter::accepts(const contract::SchemaInfo& schema) const {
  const std::string pattern(split_config_address(schema.pattern).application);
  const auto matches = [&](const std::string& name) { return ::fnmatch(pattern.c_str(), name.c_str(), 0) == 0; };
  return accepts_config(schema.pattern) ||
         (pattern != "*" && pattern.contains('*') && std::ranges::any_of(applications_, matches));
}

void add_team_option(CLI::App& command, std::string& team) {
  command.add_option("--team", team, "Only those of this team")->type_name("TEAM");
}

}  // namespace cc::cli
