#include "server/backup/changes_since_backup_json.h"

#include <boost/json.hpp>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "model/changes/steps.h"
#include "server/backup/errors.h"
#include "store/state/commands/freeze_codec.h"

namespace cc::backup {
namespace {

namespace json = boost::json;

std::string string_member(const json::object& object, std::string_view name) {
  return std::string(object.at(name).as_string());
}
std::uint64_t uint_member(const json::object& object, std::string_view name) {
  return object.at(name).to_number<std::uint64_t>();
}
// Throws for an invalid time, as the other functions do.
Timestamp time_member(const json::object& object, std::string_view name) {
  return parse_timestamp(string_member(object, name)).value();
}

std::string base64_member(const json::object& object, std::string_view name) {
  return from_base64(string_member(object, name)).value();
}

template <class Container>
void read_container(const json::object& object, std::string_view name, Container& out) {
  out = json::value_to<Container>(object.at(name));
}

std::set<state::AccessControlSnapshot::RoleGrant> read_role_grants(const json::array& items) {
  std::set<state::AccessControlSnapshot::RoleGrant> grants;
  for (const json::value& item : items) {
    const json::object& grant = item.as_object();
    grants.insert(state::AccessControlSnapshot::RoleGrant{.grantee = string_member(grant, "user"),
                                                          .role = string_member(grant, "role"),
                                                          .environment = string_member(grant, "environment"),
                                                          .application = string_member(grant, "application"),
                                                          .team = string_member(grant, "team")});
  }
  return grants;
}

json::array role_grants_to_json(const std::set<state::AccessControlSnapshot::RoleGrant>& grants) {
  json::array items;
  for (const auto& grant : grants) {
    items.push_back(json::object{{"user", grant.grantee},
                                 {"role", grant.role},
                                 {"environment", grant.environment},
                                 {"application", grant.application},
                                 {"team", grant.team}});
  }
  return items;
}

state::AccessControlSnapshot read_access(const json::object& object) {
  state::AccessControlSnapshot access;
  for (const json::value& item : object.at("users").as_array()) {
    const json::object& user = item.as_object();
    access.accounts_by_name[string_member(user, "name")] = {
        .created_at_ms = user.at("created_ms").to_number<std::int64_t>(),
        .disabled = user.at("disabled").as_bool(),
        .password_hash = base64_member(user, "sealed"),
        .encoded_groups = string_member(user, "groups"),
        .disabled_by_directory = user.at("disabled_by_directory").as_bool(),
        .external_id = string_member(user, "account")};
  }
  access.grants = read_role_grants(object.at("grants").as_array());
  access.team_grants = read_role_grants(object.at("team_grants").as_array());
  for (const json::value& item : object.at("team_members").as_array()) {
    const json::object& member = item.as_object();
    access.team_members.insert(
        state::AccessControlSnapshot::TeamMembership{.team = string_member(member, "team"),
                                                     .is_group = member.at("is_group").as_bool(),
                                                     .member_name = string_member(member, "name"),
                                                     .is_admin = member.at("admin").as_bool()});
  }
  for (const json::value& item : object.at("keys").as_array()) {
    const json::object& key = item.as_object();
    access.access_keys_by_id[string_member(key, "id")] = {.encrypted_key = base64_member(key, "sealed"),
                                                          .encoded_applications = string_member(key, "applications")};
  }
  read_container(object, "subscriptions", access.subscription_hashes);
  read_container(object, "anonymous_read", access.anonymous_read_scopes);
  read_container(object, "shared_secrets", access.shared_secret_scopes);
  read_container(object, "closed", access.closed_changes);
  read_container(object, "sent_back", access.sent_back_changes);
  access.wrapped_keyring = base64_member(object, "keyring");
  return access;
}

json::object access_to_json(const state::AccessControlSnapshot& access) {
  json::array users;
  json::array members;
  json::array keys;
  for (const auto& [name, user] : access.accounts_by_name) {
    users.push_back(json::object{{"name", name},
                                 {"created_ms", user.created_at_ms},
                                 {"disabled", user.disabled},
                                 {"disabled_by_directory", user.disabled_by_directory},
                                 {"groups", user.encoded_groups},
                                 {"account", user.external_id},
                                 {"sealed", to_base64(user.password_hash)}});
  }
  for (const auto& member : access.team_members) {
    members.push_back(json::object{{"team", member.team},
                                   {"is_group", member.is_group},
                                   {"name", member.member_name},
                                   {"admin", member.is_admin}});
  }
  for (const auto& [id, key] : access.access_keys_by_id)
    keys.push_back(
        json::object{{"id", id}, {"sealed", to_base64(key.encrypted_key)}, {"applications", key.encoded_applications}});
  json::object out;
  out["users"] = std::move(users);
  out["grants"] = role_grants_to_json(access.grants);
  out["team_grants"] = role_grants_to_json(access.team_grants);
  out["team_members"] = std::move(members);
  out["keys"] = std::move(keys);
  out["subscriptions"] = json::array(access.subscription_hashes.begin(), access.subscription_hashes.end());
  out["anonymous_read"] = json::array(access.anonymous_read_scopes.begin(), access.anonymous_read_scopes.end());
  out["shared_secrets"] = json::value_from(access.shared_secret_scopes);
  out["closed"] = json::array(access.closed_changes.begin(), access.closed_changes.end());
  out["sent_back"] = json::array(access.sent_back_changes.begin(), access.sent_back_changes.end());
  out["keyring"] = to_base64(access.wrapped_keyring);
  return out;
}

// `Rules` is Environment or TeamRules.
template <class Rules>
json::object change_rules_to_json(const std::string& environment, const Rules& rules) {
  return {{"environment", environment},
          {"approvals", rules.approvals},
          {"freezes", to_base64(state::encode_freeze_windows(rules.freezes))},
          {"steps", rules.steps ? serialize(*rules.steps) : ""}};
}

template <class Rules>
void read_change_rules(const json::object& object, std::string& environment, Rules& rules) {
  environment = string_member(object, "environment");
  rules.approvals = object.at("approvals").to_number<std::uint32_t>();
  rules.freezes = state::decode_freeze_windows(base64_member(object, "freezes"));
  if (const std::string steps = string_member(object, "steps"); !steps.empty())
    rules.steps = parse_steps(steps).value();
}

state::PolicySnapshot read_policy(const json::object& object) {
  state::PolicySnapshot policy;
  for (const json::value& item : object.at("environments").as_array()) {
    Environment& environment = policy.environments.emplace_back();
    read_change_rules(item.as_object(), environment.name, environment);
    environment.production = item.at("production").as_bool();
    environment.anonymous_read = item.as_object().contains("anonymous_read");
    read_container(item.as_object(), "refuse_warnings", environment.refuse_warnings);
    read_container(item.as_object(), "exempt", environment.exempt_applications);
  }
  for (const auto& team : object.at("teams").as_object()) {
    std::vector<TeamRules>& team_rules = policy.rules_by_team[std::string(team.key())];
    for (const json::value& item : team.value().as_array()) {
      TeamRules& rules = team_rules.emplace_back();
      read_change_rules(item.as_object(), rules.environment, rules);
    }
  }
  for (const auto& item : object.at("applications").as_object()) {
    auto& application = policy.applications[std::string(item.key())];
    application.team = string_member(item.value().as_object(), "team");
    read_container(item.value().as_object(), "config_teams", application.config_teams);
    read_container(item.value().as_object(), "parsers", application.parsers);
  }
  read_container(object, "schemas", policy.schemas_by_pattern);
  return policy;
}

json::object policy_to_json(const state::PolicySnapshot& policy) {
  json::array environments;
  for (const Environment& environment : policy.environments) {
    json::object item = change_rules_to_json(environment.name, environment);
    item["production"] = environment.production;
    if (environment.anonymous_read) item["anonymous_read"] = true;
    item["refuse_warnings"] = json::value_from(environment.refuse_warnings);
    item["exempt"] = json::value_from(environment.exempt_applications);
    environments.push_back(std::move(item));
  }
  json::object teams;
  for (const auto& [team, team_rules] : policy.rules_by_team) {
    json::array& items = teams[team].emplace_array();
    for (const TeamRules& rules : team_rules)
      items.push_back(change_rules_to_json(rules.environment, rules));
  }
  json::object applications;
  for (const auto& [name, application] : policy.applications) {
    applications[name] = json::object{{"team", application.team},
                                      {"config_teams", json::value_from(application.config_teams)},
                                      {"parsers", json::value_from(application.parsers)}};
  }
  return {{"environments", std::move(environments)},
          {"teams", std::move(teams)},
          {"applications", std::move(applications)},
          {"schemas", json::value_from(policy.schemas_by_pattern)}};
}

state::ChangesSinceBackup read_changes(const json::object& object) {
  state::ChangesSinceBackup changes{.cluster_id = string_member(object, "cluster_id"),
                                    .backup_revision = uint_member(object, "from_revision"),
                                    .compared_at = time_member(object, "found"),
                                    .applied_index = uint_member(object, "applied"),
                                    .revision = uint_member(object, "revision"),
                                    .last_release_id = uint_member(object, "last_release"),
                                    .last_audit_id = uint_member(object, "last_audit"),
                                    .last_change_number = uint_member(object, "last_change"),
                                    .release_number_floor = uint_member(object, "version_floor"),
                                    .access_snapshot = read_access(object.at("access").as_object()),
                                    .policy_snapshot = read_policy(object.at("policy").as_object())};
  read_container(object, "secret_configs", changes.secret_configs);
  read_container(object, "secret_drafts", changes.secret_drafts);
  if (const json::value* const member = object.if_contains("forgotten"); member != nullptr && !member->is_null()) {
    const json::object& purged = member->as_object();
    changes.purge_watermark = {uint_member(purged, "release"), uint_member(purged, "revision"),
                               time_member(purged, "time")};
  }
  for (const json::value& item : object.at("configs").as_array()) {
    const json::object& config = item.as_object();
    changes.config_changes.push_back({.address = string_member(config, "key"),
                                      .release_number = uint_member(config, "version"),
                                      .deleted = config.at("deleted").as_bool(),
                                      .author = string_member(config, "author"),
                                      .time = time_member(config, "time"),
                                      .only_overlay_changed = config.at("only_overlay").as_bool()});
  }
  for (const json::value& item : object.at("others").as_array()) {
    const json::object& other = item.as_object();
    changes.non_config_changes.push_back({.action = string_member(other, "action"),
                                          .target = string_member(other, "target"),
                                          .actor = string_member(other, "actor"),
                                          .time = time_member(other, "time")});
  }
  return changes;
}

json::value purge_watermark_to_json(const state::PurgeWatermark& purged) {
  if (purged.revision == 0) return nullptr;
  return {{"release", purged.release_id}, {"revision", purged.revision}, {"time", format_timestamp(purged.deleted_at)}};
}

}  // namespace

json::object to_json(const state::ChangesSinceBackup& changes) {
  json::array configs;
  json::array others;
  configs.reserve(changes.config_changes.size());
  others.reserve(changes.non_config_changes.size());
  for (const auto& config : changes.config_changes) {
    configs.push_back({{"key", config.address},
                       {"version", config.release_number},
                       {"deleted", config.deleted},
                       {"author", config.author},
                       {"time", format_timestamp(config.time)},
                       {"only_overlay", config.only_overlay_changed}});
  }
  for (const auto& other : changes.non_config_changes) {
    others.push_back({{"action", other.action},
                      {"target", other.target},
                      {"actor", other.actor},
                      {"time", format_timestamp(other.time)}});
  }
  return {{"cluster_id", changes.cluster_id},
          {"from_revision", changes.backup_revision},
          {"found", format_timestamp(changes.compared_at)},
          {"applied", changes.applied_index},
          {"revision", changes.revision},
          {"last_release", changes.last_release_id},
          {"last_audit", changes.last_audit_id},
          {"last_change", changes.last_change_number},
          {"version_floor", changes.release_number_floor},
          {"configs", std::move(configs)},
          {"others", std::move(others)},
          {"access", access_to_json(changes.access_snapshot)},
          {"policy", policy_to_json(changes.policy_snapshot)},
          {"secret_configs", json::value_from(changes.secret_configs)},
          {"secret_drafts", json::value_from(changes.secret_drafts)},
          {"forgotten", purge_watermark_to_json(changes.purge_watermark)}};
}

Result<state::ChangesSinceBackup> parse_changes_since_backup(std::string_view text) {
  try {
    return read_changes(json::parse(text).as_object());
  } catch (const std::exception&) {
    return fail(errors::BackupComparisonInvalid{});
  }
}

}  // namespace cc::backup
