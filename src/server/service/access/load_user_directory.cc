#include "server/service/access/load_user_directory.h"

#include <string>
#include <utility>
#include <vector>

namespace cc::service {

identity::UserDirectoryPtr make_user_directory(state::Identity identity, identity::Policy policy,
                                               const identity::UserDirectoryPtr& before) {
  identity::ApplicationTeams teams;
  identity::ContentRules rules;
  for (Environment& environment : identity.environments) {
    if (environment.steps) rules.with_steps[environment.name].emplace_back();
    if (!environment.refuse_warnings.empty())
      rules.refused_warnings.emplace(std::move(environment.name), std::move(environment.refuse_warnings));
  }
  for (const Team& team : identity.teams) {
    for (const TeamRules& added : team.rules) {
      if (added.steps) rules.with_steps[added.environment].push_back(team.name);
    }
  }
  std::shared_ptr<const ConfigTeams> config_teams;
  identity::OpenApplications open;
  std::vector<std::string> applications;
  applications.reserve(identity.applications.size());
  for (Application& application : identity.applications) {
    applications.push_back(application.name);
    if (!application.anonymous_read.empty()) open.emplace(application.name, std::move(application.anonymous_read));
    if (application.name == policy.shared_application && !application.config_teams.empty())
      config_teams = std::make_shared<const ConfigTeams>(std::move(application.config_teams));
    if (!application.readers.empty()) rules.readers.emplace(application.name, std::move(application.readers));
    if (!application.team.empty()) teams.emplace(std::move(application.name), std::move(application.team));
  }
  if (policy.token_keys.empty()) policy.token_keys = std::move(identity.token_keys);
  const bool same_application_teams = before && *before->application_teams() == teams;
  identity::UserDirectory::Content content{
      .users = std::move(identity.users),
      .keys = std::move(identity.keys),
      .revoked_tokens = make_revoked(identity.revoked_tokens),
      .application_teams = same_application_teams
                               ? before->application_teams()
                               : std::make_shared<const identity::ApplicationTeams>(std::move(teams)),
      .rules = std::move(rules),
      .teams = std::move(identity.teams),
      .config_teams = std::move(config_teams),
      .applications = std::move(applications)};
  if (!open.empty()) {
    const auto old = before ? before->anonymous().open_applications : nullptr;
    content.open_applications =
        old && *old == open ? old : std::make_shared<const identity::OpenApplications>(std::move(open));
  }
  return std::make_shared<const identity::UserDirectory>(std::move(content), std::move(policy), before.get());
}

identity::UserDirectoryPtr update_user_directory(state::IdentityUpdate update, const identity::Policy& policy,
                                                 const identity::UserDirectoryPtr& before) {
  if (update.is_complete) return make_user_directory(std::move(update.rows), policy, before);
  identity::UserDirectory::Update changed{.user_names = std::move(update.user_names),
                                          .key_ids = std::move(update.key_ids),
                                          .users = std::move(update.rows.users),
                                          .keys = std::move(update.rows.keys),
                                          .new_applications = std::move(update.new_applications)};
  if (update.has_revoked_tokens) changed.revoked_tokens = make_revoked(update.rows.revoked_tokens);
  return std::make_shared<const identity::UserDirectory>(before->updated(std::move(changed)));
}

identity::RevokedTokens make_revoked(const std::vector<state::RevokedToken>& tokens) {
  identity::RevokedTokens revoked;
  revoked.reserve(tokens.size());
  for (const state::RevokedToken& token : tokens)
    revoked.emplace(token.id, token.expires);
  return revoked;
}

}  // namespace cc::service
