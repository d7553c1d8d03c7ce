#include "server/service/access/user_directory_builder.h"

#include <string>
#include <utility>
#include <vector>

namespace cc::service {

identity::UserDirectoryPtr make_user_directory(state::IdentityData identity_data, identity::AuthPolicy policy,
                                               const identity::UserDirectoryPtr& previous) {
  identity::TeamByApplication teams;
  identity::ConfigPublishRules rules;
  identity::EnvironmentsByApplication public_applications, shared_secret_grants;
  for (Environment& environment : identity_data.environments) {
    if (environment.steps) rules.step_teams_by_environment[environment.name].emplace_back();
    if (environment.anonymous_read) public_applications[""].push_back(environment.name);
    if (!environment.refuse_warnings.empty())
      rules.refused_warnings_by_environment.emplace(std::move(environment.name),
                                                    std::move(environment.refuse_warnings));
  }
  for (const Team& team : identity_data.teams) {
    for (const TeamRules& added : team.rules) {
      if (added.steps) rules.step_teams_by_environment[added.environment].push_back(team.name);
    }
  }
  std::shared_ptr<const TeamByConfigName> config_teams;
  std::vector<std::string> applications;
  applications.reserve(identity_data.applications.size());
  for (Application& application : identity_data.applications) {
    applications.push_back(application.name);
    if (!application.anonymous_read_environments.empty())
      public_applications.emplace(application.name, std::move(application.anonymous_read_environments));
    if (!application.shared_secret_environments.empty())
      shared_secret_grants.emplace(application.name, std::move(application.shared_secret_environments));
    if (application.name == policy.shared_application && !application.config_teams.empty())
      config_teams = std::make_shared<const TeamByConfigName>(std::move(application.config_teams));
    if (!application.parsers.empty())
      rules.parsers_by_application.emplace(application.name, std::move(application.parsers));
    if (!application.team.empty()) teams.emplace(std::move(application.name), std::move(application.team));
  }
  if (policy.token_public_keys.empty()) policy.token_public_keys = std::move(identity_data.token_public_keys);
  const bool same_application_teams = previous && *previous->application_teams() == teams;
  identity::UserDirectory::Snapshot content{
      .users = std::move(identity_data.users),
      .access_keys = std::move(identity_data.access_keys),
      .revoked_tokens = to_revoked_tokens(identity_data.revoked_tokens),
      .application_teams = same_application_teams
                               ? previous->application_teams()
                               : std::make_shared<const identity::TeamByApplication>(std::move(teams)),
      .publish_rules = std::move(rules),
      .teams = std::move(identity_data.teams),
      .config_teams = std::move(config_teams),
      .applications = std::move(applications),
      .shared_secret_grants = std::move(shared_secret_grants)};
  if (!public_applications.empty()) {
    const auto old = previous ? previous->anonymous_caller().public_applications : nullptr;
    content.public_applications =
        old && *old == public_applications
            ? old
            : std::make_shared<const identity::EnvironmentsByApplication>(std::move(public_applications));
  }
  return std::make_shared<const identity::UserDirectory>(std::move(content), std::move(policy), previous.get());
}

identity::UserDirectoryPtr update_user_directory(state::IdentityUpdate update, const identity::AuthPolicy& policy,
                                                 const identity::UserDirectoryPtr& previous) {
  if (update.is_full_reload) return make_user_directory(std::move(update.data), policy, previous);
  identity::UserDirectory::Update changed{.changed_user_names = std::move(update.changed_user_names),
                                          .changed_key_ids = std::move(update.changed_access_key_ids),
                                          .users = std::move(update.data.users),
                                          .access_keys = std::move(update.data.access_keys),
                                          .new_applications = std::move(update.new_applications)};
  if (update.revoked_tokens_changed) changed.revoked_tokens = to_revoked_tokens(update.data.revoked_tokens);
  return std::make_shared<const identity::UserDirectory>(previous->with_update(std::move(changed)));
}

identity::RevokedTokens to_revoked_tokens(const std::vector<state::RevokedToken>& tokens) {
  identity::RevokedTokens revoked;
  revoked.reserve(tokens.size());
  for (const state::RevokedToken& token : tokens)
    revoked.emplace(token.id, token.expires_at);
  return revoked;
}

}  // namespace cc::service
