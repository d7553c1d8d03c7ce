#include "cli/access/requests.h"

#include <algorithm>
#include <utility>

#include <boost/json/serialize.hpp>

#include "api_client/call.h"
#include "cli/access/secret_references.h"
#include "cli/access/sections.h"
#include "contract/configs/environment_keys.h"
#include "contract/configs/mappings.h"
#include "contract/identity/access_keys.h"
#include "contract/identity/teams.h"
#include "contract/identity/users.h"
#include "contract/schemas/schemas.h"
#include "contract/scopes/applications.h"
#include "contract/subscriptions/subscriptions.h"
#include "documents/schema/schema.h"

namespace cc::access_files {
namespace {

// `request` has the parameters of the path, and gets the members of `body`.
template <class Request, class Response>
Result<http::ClientRequest> encode(const contract::Operation<Request, Response>& operation,
                                   std::type_identity_t<Request> request, const json::object& body = {}) {
  TRYV(contract::decode_members(operation.request_descriptor(), body, &request, contract::DecodeMode::strict));
  return api_client::make_request(operation, request);
}

json::object with_defaults(const json::object& schema, json::object members) {
  for (const auto& property : get_object(schema, "properties"))
    members.emplace(property.key(), default_value(property.value().as_object()));
  return members;
}

// The server merges steps with the stored ones, so they name all their members, except secrets that stay.
json::object make_steps_body(const json::object& schema, const json::object& before, const json::object& after) {
  json::object steps = with_defaults(schema, after);
  json::object* const guard = steps.at("guard").if_object();
  if (guard == nullptr) return steps;
  const json::object& stored = get_object(before, "guard");
  const auto differs = [&](std::string_view name) {
    return guard->contains(name) != stored.contains(name) ||
           (stored.contains(name) && stored.at(name) != guard->at(name));
  };
  const bool sends_secrets = differs("prometheus_url") || differs("webhook_url") || differs("token");
  *guard = with_defaults(get_object(get_object(schema, "properties"), "guard"), *guard);
  for (const std::string_view name : {"prometheus_url", "webhook_url", "token"}) {
    if (!sends_secrets || guard->at(name).is_null()) guard->erase(name);
  }
  if (sends_secrets) guard->emplace("token", "");
  return steps;
}

// A request edits the members of application_access by name: a list becomes {dev: true, prod: false}.
json::object make_edits(const json::value& before, const json::value& after) {
  json::object edits;
  if (before.is_object()) {
    edits = after.as_object();
    for (const auto& entry : before.get_object())
      edits.emplace(entry.key(), "");
    return edits;
  }
  for (const json::value& name : before.as_array())
    edits[name.as_string()] = false;
  for (const json::value& name : after.as_array())
    edits[name.as_string()] = true;
  return edits;
}

// Returns the members that differ. A removal resets all of them.
json::object make_body(const PlannedChange& change) {
  const Section& section = section_of(change.key.kind);
  const json::object before = with_defaults(section.schema, change.before);
  const json::object after =
      with_defaults(section.schema, change.action == Action::remove ? json::object() : change.record.members);
  json::object body;
  for (const auto& property : section.properties()) {
    const std::string_view name = property.key();
    if (before.at(name) == after.at(name) || std::ranges::count(section.id_members, name) != 0) continue;
    if (section.kind == Kind::application_access) {
      body[name] = make_edits(before.at(name), after.at(name));
    } else if (name == "steps" && after.at(name).is_object()) {
      body[name] = make_steps_body(property.value().as_object(), get_object(before, name), get_object(after, name));
    } else {
      body[name] = name == "secret" && after.at(name).is_null() ? json::value("") : after.at(name);
    }
  }
  return body;
}

Result<http::ClientRequest> encode_membership(const PlannedChange& change) {
  const Record& record = change.record;
  contract::TeamMemberRequest request{.team = {record.text("team")}, .admin = record.members.contains("admin")};
  (record.kind == Kind::group ? request.group : request.user) = record.text("name");
  return encode(change.action == Action::remove ? contract::kRemoveTeamMember : contract::kAddTeamMember, request);
}

Result<http::ClientRequest> encode_grant(const PlannedChange& change) {
  const Record& record = change.record;
  const bool is_removal = change.action == Action::remove;
  json::object grant = record.members;
  grant.erase(record.kind == Kind::grant ? "holder" : "user");
  if (record.kind == Kind::grant)
    return encode(is_removal ? contract::kRevokeTeamRole : contract::kGrantTeamRole, {{record.text("holder")}, {}},
                  grant);
  return encode(is_removal ? contract::kRevokeRole : contract::kGrantRole, {{record.text("user")}, {}}, grant);
}

Result<http::ClientRequest> encode_request(const PlannedChange& change, json::object body,
                                           const JsonFormatter& format_json) {
  const Record& record = change.record;
  const std::string name = record.text("name");
  const bool is_removal = change.action == Action::remove;
  switch (record.kind) {
    case Kind::team:
      return is_removal ? encode(contract::kDeleteTeam, {name}) : encode(contract::kPutTeam, {.team = {name}}, body);
    case Kind::environment:
      if (is_removal) return encode(contract::kDeleteEnvironment, {name});
      return encode(contract::kPutEnvironment, {.values = {.name = name}}, body);
    case Kind::application:
      if (is_removal) return encode(contract::kDeleteApplication, {.name = name});
      [[fallthrough]];
    case Kind::application_access:
      return encode(contract::kPutApplication, {.name = name}, body);
    case Kind::rules:
      return encode(contract::kPutTeamRules, {.team = {record.text("team")}, .environment = record.text("environment")},
                    body);
    case Kind::environment_keys:
      body["patterns"] = is_removal ? json::value() : json::value(get_array(record.members, "patterns"));
      return encode(contract::kPutEnvironmentKeyPatterns, {.application = record.text("application")}, body);
    case Kind::member:
    case Kind::group:
      return encode_membership(change);
    case Kind::grant:
    case Kind::user_grant:
      return encode_grant(change);
    case Kind::mapping: {
      TRY(const NameMappingKind kind, parse_mapping_kind(record.text("kind")));
      if (is_removal) return encode(contract::kDeleteNameMapping, {kind, name});
      return encode(contract::kPutNameMapping, {.kind = kind, .name = name}, body);
    }
    case Kind::schema: {
      TRY(const ConfigAddress pattern, ConfigAddress::parse(record.text("pattern")));
      if (is_removal) return encode(contract::kDeleteSchema, {.pattern = pattern});
      std::string content = format_json(record.members.at("schema"));
      if (content.size() > schema::kMaxSchemaBytes) content = json::serialize(record.members.at("schema"));
      return encode(contract::kPutSchema, {.pattern = pattern, .content = std::move(content)});
    }
    case Kind::subscription:
      if (is_removal) return encode(contract::kDeleteSubscription, {name});
      return encode(contract::kPutSubscription, {.name = name}, body);
    case Kind::key:
    case Kind::transfer:
      break;
  }
  // The server's defaults for these depend on the caller and the scope.
  body.emplace("role", "viewer");
  body.emplace("secrets", false);
  body.emplace("shared_secrets", false);
  return encode(contract::kCreateAccessKey, {}, body);
}

}  // namespace

Result<EncodedChange> encode_change(const PlannedChange& change, const Path& secrets_directory,
                                    const JsonFormatter& format_json) {
  EncodedChange encoded;
  const Record& record = change.record;
  if (record.kind == Kind::key && change.action == Action::remove) {
    for (const std::string& id : record.key_ids)
      encoded.requests.push_back(api_client::make_request(contract::kRevokeAccessKey, {id}));
    return encoded;
  }
  json::object body = make_body(change);
  for (const SecretMember& member : find_secret_members(record.kind, body)) {
    if (!member.value->is_object()) continue;
    TRY(encoded.secrets.emplace_back(), read_secret(record, member, secrets_directory));
    *member.value = encoded.secrets.back();
  }
  // An empty secret would make the server replace the one that it has generated for a webhook.
  if (record.kind == Kind::subscription && record.text("form").empty() && get_text(body, "secret").empty())
    body.erase("secret");
  TRY(encoded.requests.emplace_back(), encode_request(change, std::move(body), format_json));
  return encoded;
}

}  // namespace cc::access_files
