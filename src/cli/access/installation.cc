#include "cli/access/installation.h"

#include <algorithm>
#include <utility>

#include "api_client/call.h"
#include "base/text/text.h"
#include "cli/access/errors.h"
#include "cli/access/node_converter.h"
#include "cli/access/sections.h"
#include "contract/configs/environment_keys.h"
#include "contract/configs/mappings.h"
#include "contract/identity/access_keys.h"
#include "contract/identity/audit.h"
#include "contract/identity/login.h"
#include "contract/identity/teams.h"
#include "contract/identity/users.h"
#include "contract/schemas/schemas.h"
#include "contract/scopes/applications.h"
#include "contract/subscriptions/subscriptions.h"
#include "model/audit_action.h"

namespace cc::access_files {
namespace {

template <class Request, class Response>
Result<api_client::ParsedResponse<Response>> fetch(const Transport& transport,
                                                   const contract::Operation<Request, Response>& operation,
                                                   const Request& request = {}) {
  TRY(const http::ClientResponse response,
      transport(api_client::with_consistency(api_client::make_request(operation, request), {.consistency = "strong"})));
  return api_client::parse_response(operation, response);
}

template <class Request, class Item>
Result<std::vector<json::object>> fetch_all(const Transport& transport,
                                            const contract::Operation<Request, Page<Item>>& operation,
                                            Request request = {}) {
  PageRequest* page = nullptr;
  if constexpr (std::same_as<Request, PageRequest>) {
    page = &request;
  } else {
    page = &request.page;
  }
  page->limit = PageRequest::kMaxLimit;
  std::vector<json::object> items;
  do {
    TRY(auto response, fetch(transport, operation, request));
    for (json::value& item : response.json.at("items").as_array())
      items.push_back(std::move(item.as_object()));
    page->cursor = response.next_cursor;
  } while (!page->cursor.empty());
  return items;
}

bool is_true(const json::object& members, std::string_view name) {
  return members.contains(name) && members.at(name) == true;
}

// Gives the guard of a response the form that it has in a file, and returns its address.
std::string convert_guard(json::object& members) {
  const json::array& guards = get_array(get_object(members, "steps"), "guards");
  if (guards.empty()) return {};
  json::object guard = guards.front().as_object();
  const std::string_view member = guard.contains("prometheus_url") ? "prometheus_url" : "webhook_url";
  std::string address = get_text(guard, member);
  // The server does not say whether it hides a part of the address or a token.
  const bool hides_something = address.ends_with("/…");
  if (hides_something || member == "webhook_url") guard[member] = json::object();
  if (hides_something) guard["token"] = json::object();
  members.at("steps").as_object()["guard"] = std::move(guard);
  return address;
}

class InstallationReader {
 public:
  InstallationReader(const Transport& transport, Timestamp now) : transport_(transport), now_(now) {}

  Result<Installation> read() && {
    TRYV(read_caller());
    TRYV(read_scopes());
    TRYV(read_teams());
    TRYV(read_users());
    TRYV(read_schemas());
    TRYV(read_subscriptions());
    TRYV(read_keys());
    return std::move(installation_);
  }

 private:
  Result<> add(Record record) {
    if (record.members.contains("steps")) record.redacted_address = convert_guard(record.members);
    TRY(record.members, normalize(record.kind, std::move(record.members), now_));
    RecordKey key = key_of(record);
    // A paused access key does not count as the declared one, which is therefore created again.
    if (record.kind == Kind::key && record.is_paused) key.name += " (paused)";
    const auto [found, is_new] = installation_.records.try_emplace(key, record);
    if (!is_new)
      found->second.key_ids.insert(found->second.key_ids.end(), record.key_ids.begin(), record.key_ids.end());
    return {};
  }

  // Adds the items of a list in `parent`, each with the parent's name as the member `owner`.
  Result<> add_children(Kind kind, const json::object& parent, std::string_view list, std::string_view owner) {
    for (const json::value& item : get_array(parent, list)) {
      json::object members = item.as_object();
      members[owner] = parent.at("name");
      TRYV(add({.kind = kind, .members = std::move(members)}));
    }
    return {};
  }

  Result<> read_caller() {
    TRY(const auto caller, fetch(transport_, contract::kWhoAmI));
    const auto has_role = [&](Role role) { return std::ranges::count(caller.grants, Grant{role, {}}) != 0; };
    if (!has_role(Role::admin) && !has_role(Role::auditor))
      return fail(errors::AccessNeedsGlobalRole{.name = caller.name});
    installation_.caller = caller.name;
    installation_.is_administrator = has_role(Role::admin);
    TRY(const auto session, fetch(transport_, contract::kGetSession));
    installation_.shared_application = session.shared_application;
    return {};
  }

  Result<> read_scopes() {
    TRY(const auto environments, fetch_all(transport_, contract::kListEnvironments));
    for (const json::object& item : environments)
      TRYV(add({.kind = Kind::environment, .members = item}));
    TRY(const auto applications, fetch_all(transport_, contract::kListApplications));
    for (const json::object& item : applications) {
      TRYV(add({.kind = Kind::application, .members = item, .is_undeclared = is_true(item, "undeclared")}));
      TRY(json::object opened, normalize(Kind::application_access, item, now_));
      if (opened.size() > 1) TRYV(add({.kind = Kind::application_access, .members = std::move(opened)}));
    }
    TRY(const auto mappings, fetch(transport_, contract::kListNameMappings));
    for (const json::value& item : get_array(mappings.json.as_object(), "items"))
      TRYV(add({.kind = Kind::mapping, .members = item.as_object()}));
    TRY(const auto keys, fetch(transport_, contract::kReadEnvironmentKeyPatterns));
    if (!keys.is_default) TRYV(add({.kind = Kind::environment_keys, .members = keys.json.as_object()}));
    for (const json::value& item : get_array(keys.json.as_object(), "applications"))
      TRYV(add({.kind = Kind::environment_keys, .members = item.as_object()}));
    return {};
  }

  Result<> read_teams() {
    TRY(const auto teams, fetch_all(transport_, contract::kListTeams));
    for (const json::object& team : teams) {
      TRYV(add({.kind = Kind::team, .members = team}));
      TRYV(add_children(Kind::member, team, "members", "team"));
      TRYV(add_children(Kind::group, team, "groups", "team"));
      TRYV(add_children(Kind::rules, team, "rules", "team"));
      TRYV(add_children(Kind::grant, team, "grants", "holder"));
    }
    return {};
  }

  Result<> read_users() {
    TRY(const auto users, fetch_all(transport_, contract::kListUsers));
    for (const json::object& user : users) {
      installation_.users.insert(get_text(user, "name"));
      TRYV(add_children(Kind::user_grant, user, "grants", "user"));
    }
    return {};
  }

  Result<> read_schemas() {
    TRY(auto schemas, fetch_all(transport_, contract::kListSchemas, {.with_content = true}));
    for (json::object& item : schemas) {
      const std::string content = get_text(item, "content");
      if (content.empty()) return fail(errors::AccessServerTooOld{});
      TRY(const Document document, parse_document(ConfigFormat::json, content));
      item["schema"] = convert_node(document.root(), {}, {}, [](const DocumentNode&, const MessageArg&) {});
      TRYV(add({.kind = Kind::schema, .members = std::move(item)}));
    }
    return {};
  }

  Result<> read_subscriptions() {
    TRY(const auto subscriptions, fetch_all(transport_, contract::kListSubscriptions));
    for (const json::object& item : subscriptions) {
      Record record{.kind = Kind::subscription,
                    .members = item,
                    .redacted_address = get_text(item, "address"),
                    .is_paused = is_true(item, "paused")};
      if (record.text("form") != "email") record.members["address"] = json::object();
      if (is_true(item, "signed")) record.members["secret"] = json::object();
      TRYV(add(std::move(record)));
    }
    return {};
  }

  Result<> read_keys() {
    TRY(const auto keys, fetch_all(transport_, contract::kListAccessKeys));
    for (const json::object& item : keys) {
      const std::string role = get_text(item, "role");
      const auto expiry = parse_timestamp(get_text(item, "expires_at"));
      if (!item.contains("workload") || is_true(item, "revoked") || (expiry && *expiry <= now_) || role == "admin" ||
          role == "auditor")
        continue;
      TRYV(add({.kind = Kind::key,
                .members = item,
                .key_ids = {get_text(item, "id")},
                .is_paused = is_true(item, "paused")}));
    }
    return {};
  }

  const Transport& transport_;
  Timestamp now_;
  Installation installation_;
};

}  // namespace

Result<Installation> fetch_installation(const Transport& transport, Timestamp now) {
  return InstallationReader(transport, now).read();
}

Result<std::map<std::string, std::string>> fetch_deleted_applications(const Transport& transport) {
  const AuditFilter filter{.action = std::string(cc::to_string(AuditAction::application_delete)), .outcome = "done"};
  TRY(const auto deletions, fetch_all(transport, contract::kListAuditRecords, {.filter = filter}));
  std::map<std::string, std::string> teams;
  for (const json::object& deletion : deletions)  // The latest comes first.
    teams.emplace(get_text(deletion, "target"), get_text(get_object(deletion, "before"), "team"));
  return teams;
}

}  // namespace cc::access_files
