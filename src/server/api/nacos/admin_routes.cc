// The requests for configs of the admin API of Nacos 3, and those for beta releases.
#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/text.h"
#include "server/api/authentication.h"
#include "server/api/nacos/config_selector.h"
#include "server/api/nacos/configs.h"
#include "server/api/nacos/handler.h"
#include "server/service/authorization.h"
#include "server/service/changes/changes.h"
#include "server/service/changes/targeting.h"
#include "server/service/reads/readable_configs.h"
#include "server/service/run_on_worker.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::api::nacos {
namespace {

namespace json = boost::json;

constexpr std::uint64_t kDefaultPageSize = 100, kMaxListSize = 10'000;

json::object summary_json(const ConfigId& address, const Release& release) {
  json::object summary{{"namespaceId", address.tenant.empty() ? "public" : address.tenant},
                       {"groupName", address.group},
                       {"dataId", address.data_id},
                       {"type", config_type(release)},
                       {"modifyTime", release.published_at.time_since_epoch().count()}};
  // The checksum of a short secret reveals it.
  if (!release.is_secret && !release.revealed_copy) summary["md5"] = release.md5;
  return summary;
}

json::object detail_json(const service::RequestContext& ctx, const ConfigId& address, const Release& release) {
  json::object detail = summary_json(address, release);
  detail["md5"] = release.md5;
  detail["content"] = service::reveal_content(ctx, release);
  detail["desc"] = release.comment;
  detail["createUser"] = release.author;
  detail["encryptedDataKey"] = release.encrypted_data_key;
  return detail;
}

Task<Result<http::Response>> get_detail(HttpExchange& exchange) {
  CO_TRY(const ConfigAddress address, exchange.config_address());
  exchange.ctx.instance = {};  // the published release, also for a pipeline at the address of a beta release
  CO_TRY(const ReleasePtr release, read_nacos_config(exchange.services, exchange.ctx, address));
  http::Response response = release
                                ? data_response(detail_json(exchange.ctx, exchange.parameters.config_id(), *release))
                                : not_found_response(kConfigNotFoundMessage);
  mark_response_if_stale(exchange.services, response);
  co_return response;
}

// --- lists ---

struct ListedConfig {
  ConfigId address;
  view::PackedReleasePtr release;
};

Result<ConfigSelector> parse_selection(const HttpExchange& exchange) {
  const RequestParameters& parameters = exchange.parameters;
  for (const std::string_view filter : {"appName", "configTags", "configDetail"}) {
    if (!parameters.get(filter).empty()) {
      return fail(Code::invalid_argument,
                  fmt::format("The filter {} is not supported. Use dataId, groupName and type", filter));
    }
  }
  ConfigId patterns = parameters.config_id();
  const std::string search = parameters.get("search");
  if (!search.empty() && search != "blur" && search != "accurate")
    return fail(Code::invalid_argument, "search must be accurate or blur");
  if (search == "accurate" && (patterns.group.contains('*') || patterns.data_id.contains('*')))
    return fail(Code::invalid_argument, "A name with * needs search=blur");
  if (patterns.group.empty()) patterns.group = "*";
  if (patterns.data_id.empty()) patterns.data_id = "*";
  return ConfigSelector::create(exchange.services, patterns);
}

// In order of key.
Task<Result<std::vector<ListedConfig>>> list_matching_configs(HttpExchange& exchange) {
  CO_TRY(const ConfigSelector selection, parse_selection(exchange));
  CO_TRYV(service::authorize_in_any_scope(exchange.services, exchange.ctx, Permission::read, AuditAction::config_list,
                                          selection.environment(), selection.application()));
  const identity::Caller& caller = *exchange.ctx.caller;
  const std::string type = exchange.parameters.get("type");
  const std::vector<std::string_view> types = split(type, ',');
  std::vector<ListedConfig> found;
  for (const view::PackedReleasePtr& release :
       service::list_readable_configs(exchange.services.view, caller, selection.address_prefix())) {
    if (!is_visible_to(caller, *release)) continue;
    if (!type.empty() && std::ranges::find(types, config_type(*release->unpack())) == types.end()) continue;
    for (ConfigId& address : selection.matching_ids(release->address()))
      found.push_back({.address = std::move(address), .release = release});
  }
  co_return found;
}

json::array summaries_json(const std::vector<ListedConfig>& configs, std::size_t first, std::size_t count) {
  json::array summaries;
  for (std::size_t i = first; i < std::min(configs.size(), first + count); ++i)
    summaries.push_back(summary_json(configs[i].address, *configs[i].release->unpack()));
  return summaries;
}

Result<std::uint64_t> page_parameter(const RequestParameters& parameters, std::string_view name,
                                     std::uint64_t default_value) {
  const std::string text = parameters.get(name);
  if (text.empty()) return default_value;
  TRY(const std::uint64_t number, parse_uint(text, name));
  if (number == 0 || number > INT32_MAX)
    return fail(Code::invalid_argument, fmt::format("{} must be 1 to {}", name, INT32_MAX));
  return number;
}

std::unexpected<Error> list_too_long_error() {
  return fail(Code::invalid_argument,
              fmt::format("The list has more than {0} configs. Use /nacos/v3/admin/cs/config/list with a pageSize of "
                          "at most {0}",
                          kMaxListSize));
}

Task<Result<http::Response>> list_page(HttpExchange& exchange) {
  CO_TRY(const std::uint64_t page, page_parameter(exchange.parameters, "pageNo", 1));
  CO_TRY(const std::uint64_t size, page_parameter(exchange.parameters, "pageSize", kDefaultPageSize));
  CO_TRY(const auto configs, co_await list_matching_configs(exchange));
  if (std::min<std::uint64_t>(size, configs.size()) > kMaxListSize) co_return list_too_long_error();
  co_return data_response(json::object{{"totalCount", configs.size()},
                                       {"pageNumber", page},
                                       {"pagesAvailable", (configs.size() + size - 1) / size},
                                       {"pageItems", summaries_json(configs, (page - 1) * size, size)}});
}

Task<Result<http::Response>> list_namespace(HttpExchange& exchange) {
  CO_TRY(const auto configs, co_await list_matching_configs(exchange));
  if (configs.size() > kMaxListSize) co_return list_too_long_error();
  json::array summaries = summaries_json(configs, 0, configs.size());
  if (exchange.version == ApiVersion::v2) {
    for (std::size_t i = 0; i < configs.size(); ++i) {
      json::object& summary = summaries[i].get_object();
      summary["lastModified"] = summary["modifyTime"].as_int64();
      summary["group"] = configs[i].address.group;
      summary["tenant"] = configs[i].address.tenant;
      for (const std::string_view newer : {"modifyTime", "groupName", "namespaceId"})
        summary.erase(newer);
    }
  }
  co_return data_response(std::move(summaries));
}

Task<http::Response> reject_admin_request(http::Request&) {
  return make_ready_task(unsupported_response(
      "This request of the admin API is not supported: only those that read, publish, delete and list configs and "
      "their beta releases are. For the rest, use the command config-center or the API at /v1"));
}

// --- beta releases ---

// Version 1 has another envelope for them.
http::Response beta_response_v1(std::string_view message, json::value data) {
  return http::Response::json(
      200, json::serialize(json::object{{"code", 200}, {"message", message}, {"data", std::move(data)}}));
}

json::object beta_json(const service::RequestContext& ctx, ApiVersion version, const ConfigId& address,
                       const Release& release, const Audience& rule) {
  const std::string addresses = fmt::format("{}", fmt::join(rule.ip_ranges, ","));
  if (version == ApiVersion::v1) {
    return {{"dataId", address.data_id}, {"group", address.group},
            {"tenant", address.tenant},  {"content", service::reveal_content(ctx, release)},
            {"md5", release.md5},        {"type", config_type(release)},
            {"betaIps", addresses}};
  }
  json::object beta = detail_json(ctx, address, release);
  beta["grayName"] = kBetaReleaseName;
  beta["grayRule"] = json::serialize(
      json::object{{"type", kBetaReleaseName}, {"version", "1.0.0"}, {"expr", addresses}, {"priority", INT32_MAX}});
  return beta;
}

// Checks no permissions.
Task<Result<std::optional<Change>>> find_beta(service::ServiceContext& services, const service::RequestContext& ctx,
                                              const ConfigAddress& address) {
  CO_TRY(auto changes,
         co_await service::query_state(services, ctx, service::WorkKind::sql_query, [&](const state::Queries& queries) {
           return queries.list_active_changes(address.environment, address.application);
         }));
  for (Change& change : changes) {
    if (is_in_progress(change.state) && change.name == kBetaReleaseName && change.find_edit(address) != nullptr)
      co_return std::move(change);
  }
  co_return std::nullopt;
}

}  // namespace

Task<Result<http::Response>> handle_get_beta(HttpExchange& exchange) {
  auto& [services, request, parameters, version, ctx] = exchange;
  CO_TRY(const ConfigAddress address, exchange.config_address());
  CO_TRYV(service::authorize(services, ctx, Permission::read_draft, AuditAction::config_read, address));
  CO_TRY(const auto beta, co_await find_beta(services, ctx, address));
  ReleasePtr release = service::find_gray_content(services, address, kBetaReleaseName);
  const bool is_v1 = version == ApiVersion::v1;
  if (!beta || !release || release->deleted)
    co_return is_v1 ? beta_response_v1("query beta ok", nullptr) : not_found_response("Config is not in beta.");
  CO_TRY(release, service::reveal_release(services, ctx, service::inherit_secret_flag(services, std::move(release)),
                                          service::Recipient::program));
  json::object data = beta_json(ctx, version, parameters.config_id(), *release, beta->audience);
  co_return is_v1 ? beta_response_v1("query beta ok", std::move(data)) : data_response(std::move(data));
}

Task<Result<http::Response>> handle_delete_beta(HttpExchange& exchange) {
  const service::UrgentScope urgent(exchange.ctx);  // also for finding the beta
  CO_TRY(const ConfigAddress address, exchange.config_address());
  CO_TRYV(service::authorize(exchange.services, exchange.ctx, Permission::publish, AuditAction::change_stop, address));
  CO_TRY(const auto beta, co_await find_beta(exchange.services, exchange.ctx, address));
  if (beta) CO_TRYV(co_await service::stop_change(exchange.services, exchange.ctx, {.number = beta->number}));
  co_return exchange.version == ApiVersion::v1 ? beta_response_v1("stop beta ok", true) : data_response(true);
}

void add_admin_routes(http::Router& router, const RouteContextPtr& route_context) {
  using http::Method;
  const auto add = [&](Method method, const std::string& path, RouteHandler handler,
                       http::HandlerCost cost = http::HandlerCost::unbounded) {
    router.add(method, "/nacos/v3/admin/cs/" + path,
               method == http::Method::get ? make_handler(route_context, handler, ApiVersion::v3)
                                           : make_write_handler(route_context, handler, ApiVersion::v3),
               cost);
  };
  add(Method::get, "config", get_detail);
  add(Method::post, "config", handle_post_config);
  add(Method::delete_, "config", handle_delete_config);
  add(Method::get, "config/beta", handle_get_beta);
  add(Method::delete_, "config/beta", handle_delete_beta, http::HandlerCost::urgent);
  add(Method::get, "config/list", list_page);
  add(Method::get, "history/configs", list_namespace);
  router.add(Method::get, "/nacos/v2/cs/history/configs", make_handler(route_context, list_namespace, ApiVersion::v2));
  for (const char* path : {"/nacos/v3/admin/{what...}", "/nacos/v1/console/{what...}", "/nacos/v2/console/{what...}",
                           "/nacos/v1/cs/history", "/nacos/v1/cs/history/{what...}", "/nacos/v2/cs/history",
                           "/nacos/v2/cs/history/{what...}"}) {
    for (const Method method : {Method::get, Method::post, Method::put, Method::delete_})
      router.add(method, path, reject_admin_request);
  }
}

}  // namespace cc::api::nacos
