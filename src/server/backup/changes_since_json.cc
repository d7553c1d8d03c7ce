#include "server/backup/changes_since_json.h"

#include <boost/json.hpp>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "server/backup/errors.h"

namespace cc::backup {
namespace {

namespace json = boost::json;

std::string text_of(const json::object& object, std::string_view name) {
  return std::string(object.at(name).as_string());
}
std::uint64_t number_of(const json::object& object, std::string_view name) {
  return object.at(name).to_number<std::uint64_t>();
}
// Throws for an invalid time, as the other functions do.
Wall time_of(const json::object& object, std::string_view name) {
  return parse_time(text_of(object, name)).value();
}

std::string base64_member(const json::object& object, std::string_view name) {
  return from_base64(text_of(object, name)).value();
}

std::set<state::LaterAccess::RoleGrant> read_role_grants(const json::array& all) {
  std::set<state::LaterAccess::RoleGrant> grants;
  for (const json::value& each : all) {
    const json::object& grant = each.as_object();
    grants.insert(state::LaterAccess::RoleGrant{.user = text_of(grant, "user"),
                                                .role = text_of(grant, "role"),
                                                .environment = text_of(grant, "environment"),
                                                .application = text_of(grant, "application"),
                                                .team = text_of(grant, "team")});
  }
  return grants;
}

json::array role_grants_json(const std::set<state::LaterAccess::RoleGrant>& grants) {
  json::array all;
  for (const auto& grant : grants) {
    all.push_back(json::object{{"user", grant.user},
                               {"role", grant.role},
                               {"environment", grant.environment},
                               {"application", grant.application},
                               {"team", grant.team}});
  }
  return all;
}

state::LaterAccess read_access(const json::object& object) {
  state::LaterAccess access;
  for (const json::value& each : object.at("users").as_array()) {
    const json::object& user = each.as_object();
    access.users[text_of(user, "name")] = {.created = user.at("created_ms").to_number<std::int64_t>(),
                                           .disabled = user.at("disabled").as_bool(),
                                           .password_hash = base64_member(user, "sealed"),
                                           .groups = text_of(user, "groups"),
                                           .disabled_by_directory = user.at("disabled_by_directory").as_bool(),
                                           .external_id = text_of(user, "account")};
  }
  access.grants = read_role_grants(object.at("grants").as_array());
  access.team_grants = read_role_grants(object.at("team_grants").as_array());
  const json::object& owners = object.at("owners").as_object();
  for (const auto& each : owners)
    access.owners.emplace(std::string(each.key()), text_of(owners, each.key()));
  for (const json::value& each : object.at("team_members").as_array()) {
    const json::object& member = each.as_object();
    access.team_members.insert(state::LaterAccess::Member{.team = text_of(member, "team"),
                                                          .is_group = member.at("is_group").as_bool(),
                                                          .name = text_of(member, "name"),
                                                          .admin = member.at("admin").as_bool()});
  }
  for (const json::value& each : object.at("keys").as_array()) {
    const json::object& key = each.as_object();
    access.keys[text_of(key, "id")] = {.sealed = base64_member(key, "sealed"),
                                       .applications = text_of(key, "applications")};
  }
  for (const json::value& each : object.at("subscriptions").as_array())
    access.subscriptions.insert(std::string(each.as_string()));
  for (const json::value& each : object.at("anonymous_read").as_array())
    access.anonymous_read.insert(std::string(each.as_string()));
  for (const json::value& each : object.at("withdrawn").as_array())
    access.withdrawn.insert(each.to_number<std::uint64_t>());
  for (const json::value& each : object.at("sent_back").as_array())
    access.sent_back.insert(each.to_number<std::uint64_t>());
  access.keyring = base64_member(object, "keyring");
  return access;
}

json::object access_json(const state::LaterAccess& access) {
  json::array users;
  json::array members;
  json::array keys;
  for (const auto& [name, user] : access.users) {
    users.push_back(json::object{{"name", name},
                                 {"created_ms", user.created},
                                 {"disabled", user.disabled},
                                 {"disabled_by_directory", user.disabled_by_directory},
                                 {"groups", user.groups},
                                 {"account", user.external_id},
                                 {"sealed", to_base64(user.password_hash)}});
  }
  for (const auto& member : access.team_members) {
    members.push_back(json::object{
        {"team", member.team}, {"is_group", member.is_group}, {"name", member.name}, {"admin", member.admin}});
  }
  for (const auto& [id, key] : access.keys)
    keys.push_back(json::object{{"id", id}, {"sealed", to_base64(key.sealed)}, {"applications", key.applications}});
  json::object out;
  out["users"] = std::move(users);
  out["grants"] = role_grants_json(access.grants);
  out["team_grants"] = role_grants_json(access.team_grants);
  out["team_members"] = std::move(members);
  json::object owners;
  for (const auto& [owned, team] : access.owners)
    owners[owned] = team;
  out["owners"] = std::move(owners);
  out["keys"] = std::move(keys);
  out["subscriptions"] = json::array(access.subscriptions.begin(), access.subscriptions.end());
  out["anonymous_read"] = json::array(access.anonymous_read.begin(), access.anonymous_read.end());
  out["withdrawn"] = json::array(access.withdrawn.begin(), access.withdrawn.end());
  out["sent_back"] = json::array(access.sent_back.begin(), access.sent_back.end());
  out["keyring"] = to_base64(access.keyring);
  return out;
}

state::ChangesSince read_since(const json::object& object) {
  state::ChangesSince since{.cluster_id = text_of(object, "cluster_id"),
                            .from = number_of(object, "from_revision"),
                            .found = time_of(object, "found"),
                            .applied = number_of(object, "applied"),
                            .revision = number_of(object, "revision"),
                            .last_release = number_of(object, "last_release"),
                            .last_audit = number_of(object, "last_audit"),
                            .last_change_request = number_of(object, "last_change_request"),
                            .version_floor = number_of(object, "version_floor"),
                            .access = read_access(object.at("access").as_object())};
  if (const json::value* const given = object.if_contains("forgotten"); given != nullptr && !given->is_null()) {
    const json::object& forgotten = given->as_object();
    since.forgotten = {number_of(forgotten, "release"), number_of(forgotten, "revision"), time_of(forgotten, "time")};
  }
  for (const json::value& each : object.at("configs").as_array()) {
    const json::object& config = each.as_object();
    since.configs.push_back({.key = text_of(config, "key"),
                             .version = number_of(config, "version"),
                             .deleted = config.at("deleted").as_bool(),
                             .author = text_of(config, "author"),
                             .time = time_of(config, "time"),
                             .only_gray = config.at("only_gray").as_bool()});
  }
  for (const json::value& each : object.at("others").as_array()) {
    const json::object& other = each.as_object();
    since.others.push_back({.action = text_of(other, "action"),
                            .target = text_of(other, "target"),
                            .actor = text_of(other, "actor"),
                            .time = time_of(other, "time")});
  }
  return since;
}

json::value forgotten_json(const state::Forgotten& forgotten) {
  if (forgotten.revision == 0) return nullptr;
  return {{"release", forgotten.release}, {"revision", forgotten.revision}, {"time", format_time(forgotten.time)}};
}

}  // namespace

json::object to_json(const state::ChangesSince& since) {
  json::array configs;
  json::array others;
  configs.reserve(since.configs.size());
  others.reserve(since.others.size());
  for (const auto& config : since.configs) {
    configs.push_back({{"key", config.key},
                       {"version", config.version},
                       {"deleted", config.deleted},
                       {"author", config.author},
                       {"time", format_time(config.time)},
                       {"only_gray", config.only_gray}});
  }
  for (const auto& other : since.others) {
    others.push_back({{"action", other.action},
                      {"target", other.target},
                      {"actor", other.actor},
                      {"time", format_time(other.time)}});
  }
  return {{"cluster_id", since.cluster_id},
          {"from_revision", since.from},
          {"found", format_time(since.found)},
          {"applied", since.applied},
          {"revision", since.revision},
          {"last_release", since.last_release},
          {"last_audit", since.last_audit},
          {"last_change_request", since.last_change_request},
          {"version_floor", since.version_floor},
          {"configs", std::move(configs)},
          {"others", std::move(others)},
          {"access", access_json(since.access)},
          {"forgotten", forgotten_json(since.forgotten)}};
}

Result<state::ChangesSince> parse_changes_since(std::string_view text) {
  try {
    return read_since(json::parse(text).as_object());
  } catch (const std::exception&) {
    return fail(errors::BackupComparisonInvalid{});
  }
}

}  // namespace cc::backup
