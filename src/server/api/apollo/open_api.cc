#include "server/api/apollo/open_api.h"

#include <algorithm>
#include <span>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "server/api/apollo/unreleased.h"
#include "server/api/authentication.h"
#include "server/api/forwarding.h"
#include "server/api/json_body.h"
#include "server/api/spring_responses.h"
#include "server/service/configs/configs.h"
#include "server/service/on_worker.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::api::apollo {
namespace {

namespace json = boost::json;

// A request whose caller has the permission of its route.
struct OpenRequest {
  service::Context& context;
  service::Call call;
  const http::Request& http;
  NamespaceAddress address;  // the parts that the route has
};
// The body of the response; null: none.
using OpenResult = Task<Result<json::value>>;

// --- parsing ---

Result<json::object> object_in_body(const OpenRequest& request) {
  constexpr std::size_t kLongestEscape = 6;  // \u003d
  const Limits& limits = request.context.limits;
  TRY(json::value body, parse_json(request.http.body, {.bytes = kLongestEscape * (limits.content + limits.comment)}));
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

Result<bool> flag_in_query(const http::Request& request, std::string_view name, bool otherwise) {
  const auto given = request.query(name);
  if (!given) return otherwise;
  if (equal_ignoring_case(*given, "true")) return true;
  if (equal_ignoring_case(*given, "false")) return false;
  return fail(Code::invalid_argument, fmt::format("{} must be true or false", name));
}

// Clients send keys with slashes in Base64.
Result<std::string> item_key_in_path(const http::Request& request) {
  const std::string& given = request.captures.back();
  if (!request.route.contains("/encodedItems/")) return given;
  auto key = from_base64(given);
  if (!key || find_invalid_utf8(*key) != std::string::npos)
    return fail(Code::invalid_argument, "the key after encodedItems must be UTF-8 in Base64");
  return *std::move(key);
}

Result<ItemChange> item_in_body(const OpenRequest& request, ItemChange::Kind kind) {
  TRY(const json::object body, object_in_body(request));
  TRY(std::string key, text_member(body, "key", true));
  if (key.empty()) return fail(Code::invalid_argument, "the key of an item cannot be empty");
  TRY(std::string value, text_member(body, "value", true));
  return ItemChange{.kind = kind, .key = std::move(key), .value = std::move(value)};
}

// --- responses ---

// Items have no history of their own, so all have the author and the time of their draft or release.
json::object with_author(json::object object, std::string_view author, Wall time) {
  std::string text = format_time(time);
  text.replace(text.size() - 1, 1, "+0000");  // the Java client does not read Z
  object["dataChangeCreatedBy"] = author;
  object["dataChangeLastModifiedBy"] = author;
  object["dataChangeCreatedTime"] = text;
  object["dataChangeLastModifiedTime"] = text;
  return object;
}

json::object item_json(const FlatKey& item, std::string_view author, Wall time) {
  return with_author({{"key", item.key}, {"value", item.value}, {"type", 0}}, author, time);
}

json::array items_json(std::span<const FlatKey> items, const Unreleased& source) {
  json::array all;
  for (const FlatKey& item : items)
    all.push_back(item_json(item, source.author, source.time));
  return all;
}

json::object address_json(const NamespaceAddress& address) {
  return {{"appId", address.application}, {"clusterName", address.cluster}, {"namespaceName", address.name.name}};
}

Task<Result<FlatKeys>> parse_items(const OpenRequest& request, const NamespaceContent& content) {
  return service::on_worker(request.context, request.call, service::Work::parse,
                            [&content](const Deadline&) { return items_of(content); });
}

// A masked release has no member `configurations`.
OpenResult release_json(const OpenRequest& request, ReleasePtr release) {
  const std::string_view comment = release->comment;
  const std::size_t end_of_title = std::min(comment.find('\n'), comment.size());
  json::object out = address_json(request.address);
  out["id"] = release->revision;
  out["name"] = comment.substr(0, end_of_title);
  out["comment"] = trim(comment.substr(end_of_title));
  if (!service::is_masked(*release)) {
    const NamespaceContent content{.is_text = request.address.name.is_text,
                                   .format = release->format,
                                   .text = service::open_content(request.call, *release)};
    CO_TRY(const FlatKeys items, co_await parse_items(request, content));
    json::object& configurations = out["configurations"].emplace_object();
    for (const FlatKey& item : items)
      configurations[item.key] = item.value;
  }
  co_return with_author(std::move(out), release->author, release->time);
}

json::object namespace_json(const NamespaceAddress& address) {
  std::string format = address.name.is_text ? address.name.name.substr(address.name.name.rfind('.') + 1) : "properties";
  std::ranges::transform(format, format.begin(), lower);
  json::object out = address_json(address);
  out["format"] = format;
  out["isPublic"] = address.is_public;
  return out;
}

// --- items ---

struct OpenItems {
  Unreleased source;
  FlatKeys items;
};

Task<Result<OpenItems>> read_items(const OpenRequest& request, const NamespaceAddress& address) {
  CO_TRY(Unreleased source, co_await read_unreleased(request.context, request.call, address));
  if (!source.content.text && !address.exists_without_items())
    co_return fail(Code::not_found, fmt::format("there is no config and no draft {}", source.key.to_string()));
  CO_TRY(FlatKeys items, co_await parse_items(request, source.content));
  co_return OpenItems{.source = std::move(source), .items = std::move(items)};
}

OpenResult get_item(OpenRequest& request) {
  CO_TRY(const std::string key, item_key_in_path(request.http));
  CO_TRY(const OpenItems found, co_await read_items(request, request.address));
  const FlatKey* const item = find_item(found.items, key);
  if (item == nullptr) co_return fail(no_item(key));
  co_return item_json(*item, found.source.author, found.source.time);
}

OpenResult list_items(OpenRequest& request) {
  CO_TRY(const std::uint64_t page, parse_uint(request.http.query("page").value_or("0"), "page"));
  CO_TRY(const std::uint64_t size, parse_uint(request.http.query("size").value_or("50"), "size"));
  if (size == 0) co_return fail(Code::invalid_argument, "size must be at least 1");
  CO_TRY(const OpenItems found, co_await read_items(request, request.address));
  const std::size_t total = found.items.size(), first = page > total / size ? total : page * size;
  const auto shown = std::span(found.items).subspan(first, std::min(size, total - first));
  co_return json::object{
      {"page", page}, {"size", size}, {"total", total}, {"content", items_json(shown, found.source)}};
}

OpenResult create_item(OpenRequest& request) {
  CO_TRY(const ItemChange change, item_in_body(request, ItemChange::Kind::create));
  CO_TRYV(co_await save_item(request.context, request.call, request.address, change));
  co_return item_json({.key = change.key, .value = change.value}, request.call.caller->name,
                      request.context.clock.wall());
}

OpenResult update_item(OpenRequest& request) {
  CO_TRY(const std::string key, item_key_in_path(request.http));
  CO_TRY(const bool may_create, flag_in_query(request.http, "createIfNotExists", false));
  CO_TRY(const ItemChange change,
         item_in_body(request, may_create ? ItemChange::Kind::create_or_update : ItemChange::Kind::update));
  if (change.key != key) co_return fail(Code::invalid_argument, "the keys in the path and in the body must be equal");
  CO_TRYV(co_await save_item(request.context, request.call, request.address, change));
  co_return json::value();
}

OpenResult remove_item(OpenRequest& request) {
  CO_TRY(std::string key, item_key_in_path(request.http));
  const ItemChange change{.kind = ItemChange::Kind::remove, .key = std::move(key), .value = {}};
  CO_TRYV(co_await save_item(request.context, request.call, request.address, change));
  co_return json::value();
}

// --- namespaces ---

OpenResult get_namespace(OpenRequest& request) {
  CO_TRY(const OpenItems found, co_await read_items(request, request.address));
  json::object out = namespace_json(request.address);
  out["items"] = items_json(found.items, found.source);
  co_return with_author(std::move(out), found.source.author, found.source.time);
}

OpenResult list_namespaces(OpenRequest& request) {
  // Each item has about 200 bytes of other members.
  constexpr std::size_t kMaxListedBytes = 16u << 20, kBytesOfItem = 200;
  CO_TRY(const bool with_items, flag_in_query(request.http, "fillItemDetail", true));
  CO_TRY(const std::vector<NamespaceAddress> addresses,
         co_await namespaces_in(request.context, request.call, request.address));
  json::array all;
  std::size_t bytes = 0;
  for (const NamespaceAddress& address : addresses) {
    json::object one = namespace_json(address);
    if (!with_items) {
      one["items"].emplace_array();
    } else if (auto found = co_await read_items(request, address)) {
      for (const FlatKey& item : found->items)
        bytes += kBytesOfItem + item.key.size() + item.value.size();
      if (bytes > kMaxListedBytes)
        co_return fail(Code::invalid_argument,
                       "the namespaces are too large for one response: add fillItemDetail=false");
      one["items"] = items_json(found->items, found->source);
    } else if (found.error().code == Code::permission_denied) {
      one["comment"] = found.error().message;  // no member `items`: an empty list would be wrong
    } else if (found.error().code == Code::not_found) {
      continue;  // deleted meanwhile
    } else {
      co_return fail(std::move(found).error().with_context(address.name.name));
    }
    all.push_back(std::move(one));
  }
  co_return all;
}

// --- releases ---

OpenResult create_release(OpenRequest& request) {
  CO_TRY(const json::object body, object_in_body(request));
  CO_TRY(std::string comment, text_member(body, "releaseTitle", true));
  if (trim(comment).empty()) co_return fail(Code::invalid_argument, "releaseTitle cannot be empty");
  CO_TRY(const std::string more, text_member(body, "releaseComment", false));
  if (!more.empty()) comment += "\n" + more;
  if (has_true_member(body, "isEmergencyPublish") || has_true_member(body, "emergencyPublish"))
    request.call.emergency = comment;
  CO_TRY(const ConfigKey key, co_await config_of_namespace(request.context, request.call, request.address));
  CO_TRY(const Version version,
         co_await release_namespace(request.context, request.call, request.address, key, std::move(comment)));
  CO_TRY(const auto release, co_await service::read_release(request.context, request.call, key, version));
  co_return co_await release_json(request, release.value);
}

OpenResult latest_release(OpenRequest& request) {
  CO_TRY(const ReleasePtr release,
         service::reveal(request.context, request.call, published_namespace(request.context, request.address)));
  if (!release) co_return json::value();
  co_return co_await release_json(request, release);
}

OpenResult undo_release(OpenRequest& request) {
  CO_TRY(const Revision revision, parse_uint(request.http.captures.back(), "the ID of the release"));
  CO_TRYV(co_await roll_back_release(request.context, request.call, request.address.environment, revision));
  co_return json::value();
}

// --- routes ---

struct OpenRoute {
  http::Method method;
  std::string path;
  Permission permission;
  AuditAction action;  // in the audit record of a refusal
  OpenResult (*answer)(OpenRequest&);
};

Task<Result<http::Response>> serve_open_route(service::Context& context, const OpenRoute& route,
                                              const http::Request& http) {
  const std::string authorization = open_api_authorization(http);
  std::optional<service::Current> current;
  if (!is_read(http)) {
    CO_TRY(current,
           co_await service::await_current(context, {.authorization = authorization, .address = http.remote_address}));
  }
  CO_TRY(service::Call call, call_of(context, http, authorization));
  if (current) current->give_to(call);
  call.instance = {};            // the main release, not a gray one
  call.idempotency_key.clear();  // one request can make several commands
  OpenRequest request{.context = context, .call = std::move(call), .http = http, .address = {}};
  NamespaceAddress& address = request.address;
  if (route.path.contains("{cluster}")) {
    address.application =
        permitted_application(context, request.call, route.permission, http.captures.at(0), http.captures.at(1));
    address.cluster = http.captures.at(2);
  }
  if (route.path.contains("{namespace}")) address.name = Namespace::parse(http.captures.at(3));
  CO_TRY(address.environment, co_await permitted_environment(context, request.call, route.permission, route.action,
                                                             http.captures.at(0), address.application));
  if (route.path.contains("{cluster}")) {
    CO_TRY(address, co_await find_address(context, request.call, address));
  }
  CO_TRY(const json::value body, co_await route.answer(request));
  co_return body.is_null() ? http::Response(200) : http::Response::json(200, json::serialize(body));
}

Task<http::Response> answer_open_route(service::Context& context, const OpenRoute& route, const http::Request& http) {
  auto response = co_await serve_open_route(context, route, http);
  if (!response) co_return spring_error(context, response.error(), http);
  if (is_read(http)) mark_stale(context, *response);
  co_return *std::move(response);
}

// Not 404, which clients take for a missing object.
http::Response refuse_open_route(const service::Context& context, const http::Request& request) {
  return spring_error(
      context,
      {Code::invalid_argument,
       "config-center serves only items, releases and reading namespaces of Apollo's Open API; the first item "
       "creates its namespace. For the rest, use the commands config-center app, env, gray, instances, key "
       "and delete, or their requests below /v1"},
      request);
}

}  // namespace

bool is_open_api_path(std::string_view path) {
  return path.starts_with("/openapi/");
}

std::string open_api_authorization(const http::Request& request) {
  const std::string given(trim(request.header("Authorization")));
  return given.empty() || given.contains(' ') ? given : "Bearer " + given;
}

void add_open_api_routes(http::Router& router, service::Context& context) {
  using enum http::Method;
  const std::string environment = "/openapi/v1/envs/{env}";
  const std::string all = environment + "/apps/{app}/clusters/{cluster}/namespaces", one = all + "/{namespace}";
  std::vector<OpenRoute> routes{
      {get, all, Permission::read_draft, AuditAction::draft_list, list_namespaces},
      {get, one, Permission::read_draft, AuditAction::draft_read, get_namespace},
      {get, one + "/items", Permission::read_draft, AuditAction::draft_read, list_items},
      {post, one + "/items", Permission::edit_draft, AuditAction::draft_save, create_item},
      {post, one + "/releases", Permission::publish, AuditAction::config_publish, create_release},
      {get, one + "/releases/latest", Permission::read, AuditAction::config_read, latest_release},
      {put, environment + "/releases/{id}/rollback", Permission::publish, AuditAction::config_rollback, undo_release}};
  for (const std::string& item : {one + "/items/{key}", one + "/encodedItems/{key...}"}) {
    routes.push_back({get, item, Permission::read_draft, AuditAction::draft_read, get_item});
    routes.push_back({put, item, Permission::edit_draft, AuditAction::draft_save, update_item});
    routes.push_back({delete_, item, Permission::edit_draft, AuditAction::draft_save, remove_item});
  }
  for (const OpenRoute& route : routes) {
    http::Handler handler = [&context, route](http::Request& request) {
      return answer_open_route(context, route, request);
    };
    if (route.method != get) {
      handler = at_voter(context, std::move(handler), [&context](const Error& error, const http::Request& request) {
        return spring_error(context, error, request);
      });
    }
    router.add(route.method, route.path, std::move(handler));
  }
  const auto refuse = [&context](http::Request& request) { return ready(refuse_open_route(context, request)); };
  for (const http::Method method : {get, put, post, delete_})
    router.add(method, "/openapi/{what...}", refuse, http::Cost::bounded);
  router.add(delete_, one, refuse, http::Cost::bounded);
  router.add(put, one + "/items", refuse, http::Cost::bounded);
}

}  // namespace cc::api::apollo
