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
#include "server/api/nacos/configs.h"
#include "server/api/nacos/handler.h"
#include "server/api/nacos/selection.h"
#include "server/service/authorization.h"
#include "server/service/configs/readable_configs.h"
#include "server/service/gray/gray.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::api::nacos {
namespace {

namespace json = boost::json;

constexpr std::uint64_t kUsualPageSize = 100, kMaxInOneList = 10'000;

json::object summary_json(const Address& address, const Release& release) {
  json::object summary{{"namespaceId", address.tenant.empty() ? "public" : address.tenant},
                       {"groupName", address.group},
                       {"dataId", address.data_id},
                       {"type", type_of(release)},
                       {"modifyTime", release.time.time_since_epoch().count()}};
  // The checksum of a short secret reveals it.
  if (!release.secret && !release.with_values) summary["md5"] = release.md5;
  return summary;
}

json::object detail_json(const service::Call& call, const Address& address, const Release& release) {
  json::object detail = summary_json(address, release);
  detail["md5"] = release.md5;
  detail["content"] = service::open_content(call, release);
  detail["desc"] = release.comment;
  detail["createUser"] = release.author;
  detail["encryptedDataKey"] = release.encrypted_data_key;
  return detail;
}

Task<Result<http::Response>> get_detail(Exchange& exchange) {
  CO_TRY(const ConfigKey key, exchange.key());
  exchange.call.instance = {};  // the published release, also for a pipeline at the address of a beta release
  CO_TRY(const ReleasePtr release, read(exchange.context, exchange.call, key));
  http::Response response = release ? data_answer(detail_json(exchange.call, exchange.parameters.address(), *release))
                                    : missing_answer(kNotThere);
  mark_stale(exchange.context, response);
  co_return response;
}

// --- lists ---

struct ListedConfig {
  Address address;
  view::PackedPtr release;
};

Result<Selection> selection_of(const Exchange& exchange) {
  const Parameters& parameters = exchange.parameters;
  for (const std::string_view filter : {"appName", "configTags", "configDetail"}) {
    if (!parameters.get(filter).empty()) {
      return fail(Code::invalid_argument,
                  fmt::format("The filter {} is not supported. Use dataId, groupName and type", filter));
    }
  }
  Address patterns = parameters.address();
  const std::string search = parameters.get("search");
  if (!search.empty() && search != "blur" && search != "accurate")
    return fail(Code::invalid_argument, "search must be accurate or blur");
  if (search == "accurate" && (patterns.group.contains('*') || patterns.data_id.contains('*')))
    return fail(Code::invalid_argument, "A name with * needs search=blur");
  if (patterns.group.empty()) patterns.group = "*";
  if (patterns.data_id.empty()) patterns.data_id = "*";
  return Selection::of(exchange.context, patterns);
}

// In order of key.
Task<Result<std::vector<ListedConfig>>> find_listed(Exchange& exchange) {
  CO_TRY(const Selection selection, selection_of(exchange));
  CO_TRYV(service::authorize_somewhere(exchange.context, exchange.call, Permission::read, AuditAction::config_list,
                                       selection.environment(), selection.application()));
  const identity::Caller& caller = *exchange.call.caller;
  const std::string type = exchange.parameters.get("type");
  const std::vector<std::string_view> types = split(type, ',');
  std::vector<ListedConfig> found;
  for (const view::PackedPtr& release : service::list_readable(exchange.context.view, caller, selection.prefix())) {
    if (!is_listed_for(caller, *release)) continue;
    if (!type.empty() && std::ranges::find(types, type_of(*release->unpack())) == types.end()) continue;
    for (Address& address : selection.addresses_of(release->key()))
      found.push_back({.address = std::move(address), .release = release});
  }
  co_return found;
}

json::array summaries_json(const std::vector<ListedConfig>& all, std::size_t first, std::size_t count) {
  json::array summaries;
  for (std::size_t i = first; i < std::min(all.size(), first + count); ++i)
    summaries.push_back(summary_json(all[i].address, *all[i].release->unpack()));
  return summaries;
}

Result<std::uint64_t> page_parameter(const Parameters& parameters, std::string_view name, std::uint64_t absent) {
  const std::string text = parameters.get(name);
  if (text.empty()) return absent;
  TRY(const std::uint64_t number, parse_uint(text, name));
  if (number == 0 || number > INT32_MAX)
    return fail(Code::invalid_argument, fmt::format("{} must be 1 to {}", name, INT32_MAX));
  return number;
}

std::unexpected<Error> list_too_long() {
  return fail(Code::invalid_argument,
              fmt::format("The list has more than {0} configs. Use /nacos/v3/admin/cs/config/list with a pageSize of "
                          "at most {0}",
                          kMaxInOneList));
}

Task<Result<http::Response>> list_page(Exchange& exchange) {
  CO_TRY(const std::uint64_t page, page_parameter(exchange.parameters, "pageNo", 1));
  CO_TRY(const std::uint64_t size, page_parameter(exchange.parameters, "pageSize", kUsualPageSize));
  CO_TRY(const auto all, co_await find_listed(exchange));
  if (std::min<std::uint64_t>(size, all.size()) > kMaxInOneList) co_return list_too_long();
  co_return data_answer(json::object{{"totalCount", all.size()},
                                     {"pageNumber", page},
                                     {"pagesAvailable", (all.size() + size - 1) / size},
                                     {"pageItems", summaries_json(all, (page - 1) * size, size)}});
}

Task<Result<http::Response>> list_namespace(Exchange& exchange) {
  CO_TRY(const auto all, co_await find_listed(exchange));
  if (all.size() > kMaxInOneList) co_return list_too_long();
  json::array summaries = summaries_json(all, 0, all.size());
  if (exchange.version == Version::v2) {
    for (std::size_t i = 0; i < all.size(); ++i) {
      json::object& summary = summaries[i].get_object();
      summary["lastModified"] = summary["modifyTime"].as_int64();
      summary["group"] = all[i].address.group;
      summary["tenant"] = all[i].address.tenant;
      for (const std::string_view newer : {"modifyTime", "groupName", "namespaceId"})
        summary.erase(newer);
    }
  }
  co_return data_answer(std::move(summaries));
}

Task<http::Response> refuse_admin_request(http::Request&) {
  return ready(unsupported_answer(
      "This request of the admin API is not supported: only those that read, publish, delete and list configs and "
      "their beta releases are. For the rest, use the command config-center or the API at /v1"));
}

// --- beta releases ---

// Version 1 has another envelope for them.
http::Response beta_answer_v1(std::string_view message, json::value data) {
  return http::Response::json(
      200, json::serialize(json::object{{"code", 200}, {"message", message}, {"data", std::move(data)}}));
}

json::object beta_json(const service::Call& call, Version version, const Address& address, const Release& release,
                       const GrayRule& rule) {
  const std::string addresses = fmt::format("{}", fmt::join(rule.addresses, ","));
  if (version == Version::v1) {
    return {{"dataId", address.data_id}, {"group", address.group},
            {"tenant", address.tenant},  {"content", service::open_content(call, release)},
            {"md5", release.md5},        {"type", type_of(release)},
            {"betaIps", addresses}};
  }
  json::object beta = detail_json(call, address, release);
  beta["grayName"] = kBeta;
  beta["grayRule"] = json::serialize(
      json::object{{"type", kBeta}, {"version", "1.0.0"}, {"expr", addresses}, {"priority", INT32_MAX}});
  return beta;
}

}  // namespace

Task<Result<http::Response>> get_beta(Exchange& exchange) {
  auto& [context, names, request, parameters, version, authorization, call] = exchange;
  CO_TRY(const ConfigKey key, exchange.key());
  CO_TRYV(service::authorize(context, call, Permission::read_draft, AuditAction::config_read, key));
  CO_TRY(const auto all, co_await service::list_gray_releases(context, call, key.to_string(), false));
  const auto beta = std::ranges::find(all, kBeta, &GrayRelease::name);
  const ReleasePtr published = context.view.find(key.to_string());
  ReleasePtr release = published && published->gray ? published->gray->find(kBeta) : nullptr;
  const bool is_v1 = version == Version::v1;
  if (beta == all.end() || !release)
    co_return is_v1 ? beta_answer_v1("query beta ok", nullptr) : missing_answer("Config is not in beta.");
  CO_TRY(release, service::reveal(context, call, service::as_secret_as_now(context, std::move(release))));
  json::object data = beta_json(call, version, parameters.address(), *release, beta->rule);
  co_return is_v1 ? beta_answer_v1("query beta ok", std::move(data)) : data_answer(std::move(data));
}

Task<Result<http::Response>> delete_beta(Exchange& exchange) {
  CO_TRY(const ConfigKey key, exchange.key());
  const auto stopped =
      co_await service::abandon_gray_release(exchange.context, exchange.call, key, std::string(kBeta), "", {});
  if (!stopped && stopped.error().code != Code::not_found) co_return fail(stopped.error());
  co_return exchange.version == Version::v1 ? beta_answer_v1("stop beta ok", true) : data_answer(true);
}

void add_admin_routes(http::Router& router, const RouteContextPtr& shared) {
  using http::Method;
  const auto add = [&](Method method, const std::string& path, Act act) {
    router.add(method, "/nacos/v3/admin/cs/" + path,
               method == http::Method::get ? handler_of(shared, act, Version::v3)
                                           : change_handler_of(shared, act, Version::v3));
  };
  add(Method::get, "config", get_detail);
  add(Method::post, "config", post_config);
  add(Method::delete_, "config", delete_config);
  add(Method::get, "config/beta", get_beta);
  add(Method::delete_, "config/beta", delete_beta);
  add(Method::get, "config/list", list_page);
  add(Method::get, "history/configs", list_namespace);
  router.add(Method::get, "/nacos/v2/cs/history/configs", handler_of(shared, list_namespace, Version::v2));
  for (const char* path : {"/nacos/v3/admin/{what...}", "/nacos/v1/console/{what...}", "/nacos/v2/console/{what...}",
                           "/nacos/v1/cs/history", "/nacos/v1/cs/history/{what...}", "/nacos/v2/cs/history",
                           "/nacos/v2/cs/history/{what...}"}) {
    for (const Method method : {Method::get, Method::post, Method::put, Method::delete_})
      router.add(method, path, refuse_admin_request);
  }
}

}  // namespace cc::api::nacos
