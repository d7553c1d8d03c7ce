#include "server/api/apollo/open_api.h"

#include <algorithm>
#include <span>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/text/lower_case.h"
#include "base/text/text.h"
#include "server/api/apollo/namespace_drafts.h"
#include "server/api/authentication.h"
#include "server/api/forwarding.h"
#include "server/api/json_body.h"
#include "server/api/spring_responses.h"
#include "server/service/configs/configs.h"
#include "server/service/run_on_worker.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::api::apollo {
namespace {

namespace json = boost::json;

// A request whose caller has the permission of its route.
struct OpenApiRequest {
  service::ServiceContext& services;
  service::RequestContext ctx;
  const http::Request& http;
  NamespaceAddress address;  // the parts that the route has
};
// The body of the response; null: none.
using OpenApiResult = Task<Result<json::value>>;

// --- parsing ---

Result<json::object> parse_body_object(const OpenApiRequest& request) {
  constexpr std::size_t kMaxEscape = 6;  // \u003d
  const SizeLimits& limits = request.services.limits;
  TRY(json::value body,
      parse_json(request.http.body, {.max_bytes = kMaxEscape * (limits.max_content_bytes + limits.max_comment_bytes)}));
  if (!body.is_object()) return fail(Code::invalid_argument, "the body must be a JSON object");
  return std::move(body.get_object());
}

// Like Apollo, it takes whole numbers and booleans as text.
Result<std::string> text_member(const json::object& body, std::string_view name, bool is_required) {
  const json::value* value = body.if_contains(name);
  if (value != nullptr && value->is_string()) return std::string(value->get_string());
  if (value != nullptr && (value->is_int64() || value->is_bool())) return json::serialize(*value);
  if (!is_required && (value == nullptr || value->is_null())) return std::string();
  return fail(Code::invalid_argument, fmt::format("give {} as a string", name));
}

bool has_true_member(const json::object& body, std::string_view name) {
  const json::value* value = body.if_contains(name);
  return value != nullptr && (*value == json::value(true) || *value == json::value("true"));
}

Result<bool> parse_query_flag(const http::Request& request, std::string_view name, bool default_value) {
  const auto text = request.query_param(name);
  if (!text) return default_value;
  if (equals_ignore_case(*text, "true")) return true;
  if (equals_ignore_case(*text, "false")) return false;
  return fail(Code::invalid_argument, fmt::format("{} must be true or false", name));
}

// Clients send keys with slashes in Base64.
Result<std::string> parse_item_key(const http::Request& request) {
  const std::string& text = request.path_params.back();
  if (!request.route_pattern.contains("/encodedItems/")) return text;
  auto key = from_base64(text);
  if (!key || find_invalid_utf8(*key) != std::string::npos)
    return fail(Code::invalid_argument, "the key after encodedItems must be UTF-8 in Base64");
  return *std::move(key);
}

Result<ItemChange> parse_item_change(const OpenApiRequest& request, ItemChange::Kind kind) {
  TRY(const json::object body, parse_body_object(request));
  TRY(std::string key, text_member(body, "key", true));
  if (key.empty()) return fail(Code::invalid_argument, "the key of an item cannot be empty");
  TRY(std::string value, text_member(body, "value", true));
  return ItemChange{.kind = kind, .key = std::move(key), .value = std::move(value)};
}

// --- responses ---

// Items have no history of their own, so all have the author and the time of their draft or release.
json::object with_author(json::object object, std::string_view author, Timestamp time) {
  std::string text = format_timestamp(time);
  text.replace(text.size() - 1, 1, "+0000");  // the Java client does not read Z
  object["dataChangeCreatedBy"] = author;
  object["dataChangeLastModifiedBy"] = author;
  object["dataChangeCreatedTime"] = text;
  object["dataChangeLastModifiedTime"] = text;
  return object;
}

json::object item_json(const FlatKeyValue& item, std::string_view author, Timestamp time) {
  return with_author({{"key", item.key}, {"value", item.value}, {"type", 0}}, author, time);
}

json::array items_json(std::span<const FlatKeyValue> items, const NamespaceDraft& source) {
  json::array result;
  for (const FlatKeyValue& item : items)
    result.push_back(item_json(item, source.author, source.modified_at));
  return result;
}

json::object address_json(const NamespaceAddress& address) {
  return {{"appId", address.application}, {"clusterName", address.cluster}, {"namespaceName", address.name.name}};
}

Task<Result<FlatKeyValues>> parse_items(const OpenApiRequest& request, const NamespaceContent& content) {
  return service::run_on_worker(request.services, request.ctx, service::WorkKind::parse,
                                [&content](const Deadline&) { return extract_items(content); });
}

// A masked release has no member `configurations`.
OpenApiResult release_json(const OpenApiRequest& request, ReleasePtr release) {
  const std::string_view comment = release->comment;
  const std::size_t end_of_title = std::min(comment.find('\n'), comment.size());
  json::object out = address_json(request.address);
  out["id"] = release->revision;
  out["name"] = comment.substr(0, end_of_title);
  out["comment"] = trim(comment.substr(end_of_title));
  if (!service::is_content_masked(*release)) {
    const NamespaceContent content{.is_text = request.address.name.is_text,
                                   .format = release->format,
                                   .text = service::reveal_content(request.ctx, *release)};
    CO_TRY(const FlatKeyValues items, co_await parse_items(request, content));
    json::object& configurations = out["configurations"].emplace_object();
    for (const FlatKeyValue& item : items)
      configurations[item.key] = item.value;
  }
  co_return with_author(std::move(out), release->author, release->published_at);
}

json::object namespace_json(const NamespaceAddress& address) {
  const std::string& name = address.name.name;
  json::object out = address_json(address);
  out["format"] = address.name.is_text ? to_ascii_lower(name.substr(name.rfind('.') + 1)) : "properties";
  out["isPublic"] = address.is_public;
  return out;
}

// --- items ---

struct NamespaceItems {
  NamespaceDraft source;
  FlatKeyValues items;
};

Task<Result<NamespaceItems>> read_items(const OpenApiRequest& request, const NamespaceAddress& address) {
  CO_TRY(NamespaceDraft source, co_await read_namespace_draft(request.services, request.ctx, address));
  if (!source.content.text && !address.exists_implicitly())
    co_return fail(Code::not_found,
                   fmt::format("there is no config and no draft {}", source.config_address.to_string()));
  CO_TRY(FlatKeyValues items, co_await parse_items(request, source.content));
  co_return NamespaceItems{.source = std::move(source), .items = std::move(items)};
}

OpenApiResult get_item(OpenApiRequest& request) {
  CO_TRY(const std::string key, parse_item_key(request.http));
  CO_TRY(const NamespaceItems found, co_await read_items(request, request.address));
  const FlatKeyValue* const item = find_item(found.items, key);
  if (item == nullptr) co_return fail(item_not_found_error(key));
  co_return item_json(*item, found.source.author, found.source.modified_at);
}

OpenApiResult list_items(OpenApiRequest& request) {
  CO_TRY(const std::uint64_t page, parse_uint(request.http.query_param("page").value_or("0"), "page"));
  CO_TRY(const std::uint64_t size, parse_uint(request.http.query_param("size").value_or("50"), "size"));
  if (size == 0) co_return fail(Code::invalid_argument, "size must be at least 1");
  CO_TRY(const NamespaceItems found, co_await read_items(request, request.address));
  const std::size_t total = found.items.size(), first = page > total / size ? total : page * size;
  const auto page_items = std::span(found.items).subspan(first, std::min(size, total - first));
  co_return json::object{
      {"page", page}, {"size", size}, {"total", total}, {"content", items_json(page_items, found.source)}};
}

OpenApiResult create_item(OpenApiRequest& request) {
  CO_TRY(const ItemChange change, parse_item_change(request, ItemChange::Kind::create));
  CO_TRYV(co_await save_item(request.services, request.ctx, request.address, change));
  co_return item_json({.key = change.key, .value = change.value}, request.ctx.caller->name,
                      request.services.clock.wall_time());
}

OpenApiResult update_item(OpenApiRequest& request) {
  CO_TRY(const std::string key, parse_item_key(request.http));
  CO_TRY(const bool can_create, parse_query_flag(request.http, "createIfNotExists", false));
  CO_TRY(const ItemChange change,
         parse_item_change(request, can_create ? ItemChange::Kind::create_or_update : ItemChange::Kind::update));
  if (change.key != key) co_return fail(Code::invalid_argument, "the keys in the path and in the body must be equal");
  CO_TRYV(co_await save_item(request.services, request.ctx, request.address, change));
  co_return json::value();
}

OpenApiResult remove_item(OpenApiRequest& request) {
  CO_TRY(std::string key, parse_item_key(request.http));
  const ItemChange change{.kind = ItemChange::Kind::remove, .key = std::move(key), .value = {}};
  CO_TRYV(co_await save_item(request.services, request.ctx, request.address, change));
  co_return json::value();
}

// --- namespaces ---

OpenApiResult get_namespace(OpenApiRequest& request) {
  CO_TRY(const NamespaceItems found, co_await read_items(request, request.address));
  json::object out = namespace_json(request.address);
  out["items"] = items_json(found.items, found.source);
  co_return with_author(std::move(out), found.source.author, found.source.modified_at);
}

OpenApiResult list_namespaces(OpenApiRequest& request) {
  // Each item has about 200 bytes of other members.
  constexpr std::size_t kMaxListedBytes = 16u << 20, kBytesPerItem = 200;
  CO_TRY(const bool with_items, parse_query_flag(request.http, "fillItemDetail", true));
  CO_TRY(const std::vector<NamespaceAddress> addresses,
         co_await list_cluster_namespaces(request.services, request.ctx, request.address));
  json::array result;
  std::size_t bytes = 0;
  for (const NamespaceAddress& address : addresses) {
    json::object entry = namespace_json(address);
    if (!with_items) {
      entry["items"].emplace_array();
    } else if (auto found = co_await read_items(request, address)) {
      for (const FlatKeyValue& item : found->items)
        bytes += kBytesPerItem + item.key.size() + item.value.size();
      if (bytes > kMaxListedBytes)
        co_return fail(Code::invalid_argument,
                       "the namespaces are too large for one response: add fillItemDetail=false");
      entry["items"] = items_json(found->items, found->source);
    } else if (found.error().code == Code::permission_denied) {
      entry["comment"] = found.error().message;  // no member `items`: an empty list would be wrong
    } else if (found.error().code == Code::not_found) {
      continue;  // deleted meanwhile
    } else {
      co_return fail(std::move(found).error().with_context(address.name.name));
    }
    result.push_back(std::move(entry));
  }
  co_return result;
}

// --- releases ---

OpenApiResult create_release(OpenApiRequest& request) {
  CO_TRY(const json::object body, parse_body_object(request));
  CO_TRY(std::string comment, text_member(body, "releaseTitle", true));
  if (trim(comment).empty()) co_return fail(Code::invalid_argument, "releaseTitle cannot be empty");
  CO_TRY(const std::string details, text_member(body, "releaseComment", false));
  if (!details.empty()) comment += "\n" + details;
  if (has_true_member(body, "isEmergencyPublish") || has_true_member(body, "emergencyPublish"))
    request.ctx.emergency_reason = comment;
  CO_TRY(const ConfigAddress address, co_await resolve_config_address(request.services, request.ctx, request.address));
  CO_TRY(const ReleaseNumber release_number,
         co_await publish_namespace(request.services, request.ctx, request.address, address, std::move(comment)));
  CO_TRY(const auto release, co_await service::read_release(request.services, request.ctx, address, release_number));
  co_return co_await release_json(request, release.value);
}

OpenApiResult get_latest_release(OpenApiRequest& request) {
  CO_TRY(const ReleasePtr release,
         reveal_for_editing(request.services, request.ctx, find_published_release(request.services, request.address)));
  if (!release) co_return json::value();
  co_return co_await release_json(request, release);
}

OpenApiResult undo_release(OpenApiRequest& request) {
  CO_TRY(const Revision revision, parse_uint(request.http.path_params.back(), "the ID of the release"));
  CO_TRYV(co_await roll_back_release(request.services, request.ctx, request.address.environment, revision));
  co_return json::value();
}

// --- routes ---

struct OpenApiRoute {
  http::Method method;
  std::string path;
  Permission permission;
  AuditAction action;  // audited if the request is denied
  OpenApiResult (*handler)(OpenApiRequest&);
};

Task<Result<http::Response>> serve_open_api(service::ServiceContext& services, const OpenApiRoute& route,
                                            const http::Request& http) {
  const std::string authorization = extract_open_api_authorization(http);
  std::optional<service::FreshnessProof> current;
  if (!is_read_request(http)) {
    CO_TRY(current, co_await service::ensure_fresh_state(
                        services, {.authorization_header = authorization, .client_ip = http.remote_address}));
  }
  CO_TRY(service::RequestContext ctx, authenticate(services, http, authorization));
  if (current) current->attach_to(ctx);
  ctx.instance = {};            // the published release
  ctx.idempotency_key.clear();  // one request can make several commands
  OpenApiRequest request{.services = services, .ctx = std::move(ctx), .http = http, .address = {}};
  std::optional<service::UrgentScope> urgent;  // also for finding the environment and the release
  if (route.action == AuditAction::config_rollback) urgent.emplace(request.ctx);
  NamespaceAddress& address = request.address;
  if (route.path.contains("{cluster}")) {
    address.application =
        resolve_application(services, request.ctx, route.permission, http.path_params.at(0), http.path_params.at(1));
    address.cluster = http.path_params.at(2);
  }
  if (route.path.contains("{namespace}")) address.name = NamespaceName::parse(http.path_params.at(3));
  CO_TRY(address.environment,
         co_await resolve_and_authorize_environment(services, request.ctx, route.permission, route.action,
                                                    http.path_params.at(0), address.application));
  if (route.path.contains("{cluster}")) {
    CO_TRY(address, co_await resolve_namespace_address(services, request.ctx, address));
  }
  CO_TRY(const json::value body, co_await route.handler(request));
  co_return body.is_null() ? http::Response(200) : http::Response::json(200, json::serialize(body));
}

Task<http::Response> handle_open_api(service::ServiceContext& services, const OpenApiRoute& route,
                                     const http::Request& http) {
  auto response = co_await serve_open_api(services, route, http);
  if (!response) co_return spring_error_response(services, response.error(), http);
  if (is_read_request(http)) mark_response_if_stale(services, *response);
  co_return *std::move(response);
}

// Not 404, which clients take for a missing object.
http::Response reject_unsupported_route(const service::ServiceContext& services, const http::Request& request) {
  return spring_error_response(
      services,
      {Code::invalid_argument,
       "config-center serves only items, releases and reading namespaces of Apollo's Open API; the first item "
       "creates its namespace. For the rest, use the commands config-center app, env, change, instances, key "
       "and delete, or their requests below /v1"},
      request);
}

}  // namespace

bool is_open_api_path(std::string_view path) {
  return path.starts_with("/openapi/");
}

std::string extract_open_api_authorization(const http::Request& request) {
  const std::string text(trim(request.header("Authorization")));
  return text.empty() || text.contains(' ') ? text : "Bearer " + text;
}

void add_open_api_routes(http::Router& router, service::ServiceContext& services) {
  using enum http::Method;
  const std::string environment = "/openapi/v1/envs/{env}";
  const std::string namespaces_path = environment + "/apps/{app}/clusters/{cluster}/namespaces",
                    namespace_path = namespaces_path + "/{namespace}";
  std::vector<OpenApiRoute> routes{
      {get, namespaces_path, Permission::read_draft, AuditAction::draft_list, list_namespaces},
      {get, namespace_path, Permission::read_draft, AuditAction::draft_read, get_namespace},
      {get, namespace_path + "/items", Permission::read_draft, AuditAction::draft_read, list_items},
      {post, namespace_path + "/items", Permission::edit_draft, AuditAction::draft_save, create_item},
      {post, namespace_path + "/releases", Permission::publish, AuditAction::config_publish, create_release},
      {get, namespace_path + "/releases/latest", Permission::read, AuditAction::config_read, get_latest_release},
      {put, environment + "/releases/{id}/rollback", Permission::publish, AuditAction::config_rollback, undo_release}};
  for (const std::string& item : {namespace_path + "/items/{key}", namespace_path + "/encodedItems/{key...}"}) {
    routes.push_back({get, item, Permission::read_draft, AuditAction::draft_read, get_item});
    routes.push_back({put, item, Permission::edit_draft, AuditAction::draft_save, update_item});
    routes.push_back({delete_, item, Permission::edit_draft, AuditAction::draft_save, remove_item});
  }
  for (const OpenApiRoute& route : routes) {
    http::Handler handler = [&services, route](http::Request& request) {
      return handle_open_api(services, route, request);
    };
    if (route.method != get) {
      handler = with_voter_forwarding(services, std::move(handler),
                                      [&services](const Error& error, const http::Request& request) {
                                        return spring_error_response(services, error, request);
                                      });
    }
    router.add(route.method, route.path, std::move(handler),
               route.action == AuditAction::config_rollback ? http::HandlerCost::urgent : http::HandlerCost::unbounded);
  }
  const auto reject = [&services](http::Request& request) {
    return make_ready_task(reject_unsupported_route(services, request));
  };
  for (const http::Method method : {get, put, post, delete_})
    router.add(method, "/openapi/{what...}", reject, http::HandlerCost::bounded);
  router.add(delete_, namespace_path, reject, http::HandlerCost::bounded);
  router.add(put, namespace_path + "/items", reject, http::HandlerCost::bounded);
}

}  // namespace cc::api::apollo
