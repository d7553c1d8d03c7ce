#include "server/service/configs/compare.h"

#include <algorithm>

#include "base/text/text.h"
#include "server/api/native/handler.h"
#include "server/api/native/routes.h"

namespace cc::api::native {
namespace {

// Absent: now; a number: a revision; otherwise a time.
Result<service::Moment> moment_in(const http::Request& request, std::string_view parameter) {
  const auto text = request.query(parameter);
  if (!text) return service::Moment();
  if (!text->empty() && std::ranges::all_of(*text, [](char c) { return c >= '0' && c <= '9'; })) {
    TRY(const Revision revision, parse_uint(*text, parameter));
    return revision;
  }
  TRY(const Wall time, parse_time(*text));
  return time;
}

Result<service::ComparedPlace> place_in(const http::Request& request, const char* parameter, const char* moment) {
  service::ComparedPlace place{.place = request.query(parameter).value_or("")};
  if (place.place.empty()) {
    return fail(Code::invalid_argument,
                std::string("missing parameter: give ") + parameter + "=environment[/application[/cluster[/name]]]");
  }
  TRY(place.at, moment_in(request, moment));
  return place;
}

json::object compared_json(const service::ComparedConfig& config) {
  json::object out{{"name", config.name}, {"difference", to_string(config.difference)}};
  if (config.left) out["left_version"] = *config.left;
  if (config.right) out["right_version"] = *config.right;
  json::array keys;
  for (const service::ComparedKey& each : config.keys) {
    json::object key{{"key", each.key}};
    if (each.left) key["left"] = *each.left;
    if (each.right) key["right"] = *each.right;
    keys.push_back(std::move(key));
  }
  out["keys"] = std::move(keys);
  return out;
}

Task<Result<http::Response>> compare(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query_of_read(request, {"left", "right", "left_at", "right_at"}));
  CO_TRY(service::ComparedPlace left, place_in(request, "left", "left_at"));
  CO_TRY(service::ComparedPlace right, place_in(request, "right", "right_at"));
  CO_TRY(const service::Comparison found, co_await service::compare(context, call, std::move(left), std::move(right)));
  json::array configs;
  for (const service::ComparedConfig& config : found.configs)
    configs.push_back(compared_json(config));
  co_return json_response(200, {{"equal", found.equal}, {"configs", std::move(configs)}});
}

}  // namespace

void add_compare_routes(Routes& routes) {
  http::Router& router = routes.router();
  service::Context& context = routes.context();
  router.add(http::Method::get, "/v1/compare", authenticated(context, compare));
}

}  // namespace cc::api::native
