#include "cli/access/sections.h"

#include <algorithm>
#include <array>
#include <initializer_list>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "cli/access/yaml_output.h"
#include "contract/configs/environment_keys.h"
#include "contract/configs/mappings.h"
#include "contract/identity/access_keys.h"
#include "contract/identity/teams.h"
#include "contract/scopes/applications.h"
#include "contract/subscriptions/subscriptions.h"
#include "server/ldap/syntax.h"
#include "server/notifications/events.h"

namespace cc::access_files {
namespace {

using contract::get_descriptor;
using MemberNames = std::initializer_list<std::string_view>;

// The lists whose order means nothing.
constexpr auto kSetMembers = std::to_array<std::string_view>(
    {"addresses", "anonymous_read", "applications", "events", "exempt", "refuse_warnings", "shared_secrets"});
// The members of an application that its team's administrators cannot set.
constexpr auto kApplicationAccessMembers =
    std::to_array<std::string_view>({"config_teams", "anonymous_read", "shared_secrets"});

// A file states the result. So it has no null, no members that add or remove, and no passwords.
json::object to_file_schema(json::object schema, const json::object& named_schemas) {
  if (const std::string reference = get_text(schema, "$ref"); !reference.empty()) {
    schema.erase("$ref");
    for (const auto& keyword : get_object(named_schemas, reference.substr(reference.rfind('/') + 1)))
      schema.emplace(keyword.key(), keyword.value());
  }
  schema.erase("x-default");
  if (const std::vector<std::string> types = get_texts(schema, "type"); !types.empty()) schema["type"] = types.front();
  for (const std::string_view keyword : {"items", "additionalProperties"}) {
    if (schema.contains(keyword)) schema[keyword] = to_file_schema(get_object(schema, keyword), named_schemas);
  }
  if (!schema.contains("properties")) return schema;
  json::object properties;
  for (const auto& property : get_object(schema, "properties")) {
    const std::string_view name = property.key();
    const json::object& member = property.value().as_object();
    if (name.starts_with("add_") || name.starts_with("remove_") || get_text(member, "format") == "password") continue;
    properties[name] = to_file_schema(member, named_schemas);
  }
  schema["properties"] = std::move(properties);
  schema["additionalProperties"] = false;
  schema.erase("description");  // It describes a request, in which absent members stay unchanged.
  return schema;
}

json::object text_schema(std::string_view description) {
  return {{"type", "string"}, {"description", description}};
}

// The members in `leading` come first. They are those that a request has in its path.
json::object record_schema(const contract::RecordDescriptor& descriptor, json::object leading, MemberNames required) {
  json::object named_schemas;
  // Mappings refer to this one only by its name.
  contract::get_codec(contract::TypeTag<NameMappingKind>()).make_schema(named_schemas);
  const json::object reference = contract::make_record_schema(descriptor, named_schemas);
  json::object schema = to_file_schema(reference, named_schemas);
  for (const auto& property : get_object(schema, "properties"))
    leading.emplace(property.key(), property.value());
  schema["properties"] = std::move(leading);
  schema.erase("required");
  if (required.size() != 0) schema["required"] = json::array(required.begin(), required.end());
  return schema;
}

json::object& properties_of(json::object& schema) {
  return schema.at("properties").as_object();
}

json::object& property_of(json::object& schema, std::string_view name) {
  return properties_of(schema).at(name).as_object();
}

void make_secret(json::object& schema) {
  schema["type"] = json::array{"object", "string"};
  schema["description"] =
      "A secret, named as {env: VARIABLE} or {file: NAME}. Only email addresses, and a URL that is "
      "just a scheme, a host and a port, can be written as text";
  schema["properties"] = json::object{{"env", text_schema("An environment variable with this file's prefix")},
                                      {"file", text_schema("A file in this file's directory below --secrets-dir")}};
  schema["additionalProperties"] = false;
}

json::object with_steps(json::object schema) {
  json::object& steps = property_of(schema, "steps");
  steps["description"] = "The steps that each change takes; {}: the default steps";
  properties_of(steps).stable_erase("then_publish");
  property_of(steps, "auto_rollback")["default"] = true;
  json::object& guard = property_of(steps, "guard");
  property_of(guard, "on_failure")["default"] = "pause";
  for (const std::string_view name : {"prometheus_url", "webhook_url", "token"})
    make_secret(property_of(guard, name));
  return schema;
}

json::object named_by(std::string_view member, std::string_view description) {
  json::object properties;
  properties[member] = text_schema(description);
  return properties;
}

json::object application_schema() {
  json::object schema =
      record_schema(get_descriptor<contract::PutApplicationRequest>(), named_by("name", "The application"), {"name"});
  for (const std::string_view name : kApplicationAccessMembers)
    properties_of(schema).stable_erase(name);
  return schema;
}

// A request edits these members, so they have the form of a response.
json::object application_access_schema() {
  json::object schema = record_schema(get_descriptor<Application>(), {}, {"name"});
  json::object properties = named_by("name", "The application");
  for (const std::string_view name : kApplicationAccessMembers)
    properties[name] = property_of(schema, name);
  schema["properties"] = std::move(properties);
  return schema;
}

json::object subscription_schema() {
  json::object schema = record_schema(get_descriptor<contract::PutSubscriptionRequest>(),
                                      named_by("name", "Unique among all teams"), {"name", "address"});
  const std::vector<std::string> defaults = notifications::default_event_types();
  const std::set<std::string_view> events(defaults.begin(), defaults.end());
  property_of(schema, "events")["default"] = json::array(events.begin(), events.end());
  const Subscription initial;
  property_of(schema, "form")["default"] = cc::to_string(initial.receiver_type);
  property_of(schema, "language")["default"] = cc::to_string(initial.language);
  property_of(schema, "values")["default"] = initial.include_values;
  make_secret(property_of(schema, "address"));
  make_secret(property_of(schema, "secret"));
  return schema;
}

json::object key_schema() {
  json::object schema =
      record_schema(get_descriptor<contract::CreateAccessKeyRequest>(), named_by("name", "For history"), {"workload"});
  properties_of(schema).stable_erase("application");
  property_of(schema, "role")["default"] = "viewer";
  property_of(schema, "secrets")["description"] = "Whether it reads secrets; only for the role viewer. Default: false";
  property_of(schema, "shared_secrets")["description"] =
      "With secrets, and only in global.yaml: whether it also reads those of the shared application";
  return schema;
}

std::vector<Section> make_sections() {
  const json::object name = named_by("name", "The name of the file");
  const json::object team = named_by("team", "In a team's file: that team");
  const json::object member = record_schema(get_descriptor<TeamMember>(), team, {"name"});
  json::object rules_path = team;
  rules_path["environment"] = text_schema("The environment in which the rules apply");
  json::object schema_members = named_by("pattern", "Config addresses, in which * matches any characters except /");
  schema_members["schema"] = json::object{{"description", "The JSON Schema that these configs must satisfy"}};
  json::object transfer_members = named_by("application", "An application that belongs to this file's owner");
  transfer_members["to"] = text_schema("The team whose file may list it from now on");
  const contract::RecordDescriptor none;
  const contract::RecordDescriptor& grant = contract::grant_request_descriptor();
  return {
      {Kind::team,
       "team",
       "",
       {"name"},
       false,
       false,
       record_schema(get_descriptor<contract::PutTeamRequest>(), name, {})},
      {Kind::application, "application", "applications", {"name"}, true, true, application_schema()},
      {Kind::environment,
       "environment",
       "",
       {"name"},
       false,
       false,
       with_steps(record_schema(get_descriptor<contract::PutEnvironmentRequest>(), name, {}))},
      {Kind::rules,
       "rules",
       "rules",
       {"team", "environment"},
       true,
       false,
       with_steps(record_schema(get_descriptor<contract::PutTeamRulesRequest>(), rules_path, {"environment"}))},
      {Kind::application_access,
       "application_access",
       "application_access",
       {"name"},
       false,
       true,
       application_access_schema()},
      {Kind::environment_keys,
       "environment_keys",
       "environment_keys",
       {"application"},
       true,
       true,
       record_schema(get_descriptor<contract::PutEnvironmentKeyPatternsRequest>(), {}, {"patterns"})},
      {Kind::grant,
       "grant",
       "grants",
       {},
       true,
       true,
       record_schema(grant, named_by("holder", "The team whose members have the role"), {"role"})},
      {Kind::member, "member", "members", {"team", "name"}, true, true, member},
      {Kind::group, "group", "groups", {"team", "name"}, true, true, member},
      {Kind::user_grant,
       "user_grant",
       "user_grants",
       {},
       true,
       true,
       record_schema(grant, named_by("user", "A user that exists"), {"user", "role"})},
      {Kind::mapping,
       "mapping",
       "mappings",
       {"kind", "name"},
       true,
       true,
       record_schema(get_descriptor<contract::NameMappingInfo>(), {}, {"kind", "name", "target"})},
      {Kind::schema,
       "schema",
       "schemas",
       {"pattern"},
       true,
       true,
       record_schema(none, schema_members, {"pattern", "schema"})},
      {Kind::subscription, "subscription", "subscriptions", {"name"}, true, true, subscription_schema()},
      {Kind::key, "key", "keys", {}, true, true, key_schema()},
      {Kind::transfer,
       "transfer",
       "transfers",
       {},
       true,
       true,
       record_schema(none, transfer_members, {"application", "to"})},
  };
}

json::value to_canonical(const json::object& schema, const json::value& value) {
  if (!value.is_object() || !schema.contains("additionalProperties")) return value;
  const json::object& members = value.get_object();
  json::object out;
  if (!schema.contains("properties")) {
    std::set<std::string_view> names;
    for (const auto& member : members)
      names.insert(member.key());
    for (const std::string_view name : names)
      out[name] = members.at(name);
    return out;
  }
  for (const auto& property : get_object(schema, "properties")) {
    const std::string_view name = property.key();
    if (!members.contains(name)) continue;
    json::value member = to_canonical(property.value().as_object(), members.at(name));
    if (member.is_array() && std::ranges::count(kSetMembers, name) != 0) {
      const std::vector<std::string> items = get_texts(members, name);
      const std::set<std::string_view> sorted(items.begin(), items.end());
      member = json::array(sorted.begin(), sorted.end());
    }
    if (member != default_value(property.value().as_object())) out[name] = std::move(member);
  }
  return out;
}

// Spells out the default steps, and writes durations as the server does.
Result<json::object> complete_steps(json::object steps) {
  const json::object guard = get_object(steps, "guard");
  const bool has_guard = steps.erase("guard") != 0;
  TRY(const auto request, contract::from_json<contract::StepsRequest>(steps, contract::DecodeMode::lenient, "steps"));
  TRY(const Steps merged, contract::merge_policy_steps(request, std::nullopt));
  json::object completed = contract::to_json(contract::to_steps_response(merged)).as_object();
  if (has_guard) completed["guard"] = guard;
  return completed;
}

}  // namespace

std::span<const Section> all_sections() {
  static const std::vector<Section> kSections = make_sections();
  return kSections;
}

const Section& section_of(Kind kind) {
  return all_sections()[static_cast<std::size_t>(kind)];
}

std::vector<std::string_view> implied_members(const Record& record) {
  if (section_of(record.kind).name.empty()) return {"name"};
  std::vector<std::string_view> names;
  if (record.kind == Kind::grant) names.emplace_back("holder");
  if (section_of(record.kind).properties().contains("team") && record.text("application").empty() &&
      get_array(record.members, "applications").empty())
    names.emplace_back("team");
  return names;
}

json::value default_value(const json::object& schema) {
  if (const json::value* const value = schema.if_contains("default")) return *value;
  const std::string type = get_text(schema, "type");
  if (type == "string") return json::string();
  if (type == "boolean") return false;
  if (type == "integer" || type == "number") return 0;
  if (type == "array") return json::array();
  // An absent record, such as steps, differs from one without members.
  return type == "object" && !schema.contains("properties") ? json::value(json::object()) : json::value();
}

Result<json::object> normalize(Kind kind, json::object members, Timestamp now) {
  if (const json::value* const listed = members.if_contains("freezes")) {
    TRY(auto freezes,
        contract::from_json<std::vector<FreezeWindow>>(*listed, contract::DecodeMode::lenient, "freezes"));
    const auto has_ended = [&](const FreezeWindow& freeze) {
      return !freeze.weekly && freeze.starts_at < freeze.ends_at && freeze.ends_at <= now;
    };
    std::erase_if(freezes, has_ended);
    json::array items;
    for (const FreezeWindow& freeze : freezes) {
      items.push_back(contract::to_json(freeze));
      if (freeze.reason.empty()) items.back().as_object().stable_erase("reason");
    }
    members["freezes"] = std::move(items);
  }
  if (members.contains("steps")) {
    TRY(members["steps"], complete_steps(get_object(members, "steps")));
  }
  if (kind == Kind::key && !(members.contains("secrets") && members.at("secrets") == true))
    members.erase("shared_secrets");
  if (kind == Kind::group) members["name"] = ldap::normalize_group_name(get_text(members, "name"));
  return to_canonical(section_of(kind).schema, members).as_object();
}

RecordKey key_of(const Record& record) {
  const std::vector<std::string_view>& id_members = section_of(record.kind).id_members;
  if (id_members.empty()) return {record.kind, format_flow_yaml(record.members)};
  std::string name;
  for (const std::string_view member : id_members)
    name.append(name.empty() ? "" : "/").append(record.text(member));
  return {record.kind, name};
}

std::string to_string(const RecordKey& key) {
  return fmt::format("{}{}{}", section_of(key.kind).kind_name, key.name.empty() ? "" : " ", key.name);
}

}  // namespace cc::access_files
