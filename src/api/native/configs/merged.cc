// The configs of an application as one list of keys and values.
#include <algorithm>

#include "api/build_response.h"
#include "api/native/handler.h"
#include "api/native/routes.h"
#include "model/keys/nested_keys.h"
#include "service/configs/property_sources.h"

namespace cc::api::native {
namespace {

// "dev,eu"; no change when the parameter is absent.
void take_names(const http::Request& request, std::string_view parameter, std::vector<std::string>& names) {
  if (const auto list = request.query(parameter)) names = service::source_names_in(*list);
}

Result<http::Response> merged_response(const service::PropertySources& sources, bool resolve) {
  FlatKeys keys = service::merged_keys(sources);
  if (resolve) {
    TRY(keys, resolve_placeholders(keys));
  }
  json::array names;
  for (const service::PropertySource& source : sources)
    names.emplace_back(source.name);
  json::object values;
  for (const auto& [key, value, type] : keys)
    values.emplace(key, value);
  const bool secret = std::ranges::any_of(sources, [](const auto& source) {
    return source.config->release->secret || source.config->release->shows_values;
  });
  return json_response(200, {{"revision", service::revision_of(sources)},
                             {"secret", secret},
                             {"sources", std::move(names)},
                             {"keys", std::move(values)}});
}

Task<Result<http::Response>> read_merged(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query_of_read(request, {"profiles", "configs", "resolve"}));
  CO_TRY(const auto resolve, flag_of(request, "resolve"));
  service::SourcesRequest asked{.environment = request.captures.at(0),
                                .applications = {request.captures.at(1)},
                                .cluster = request.captures.at(2)};
  take_names(request, "profiles", asked.profiles);
  take_names(request, "configs", asked.configs);
  CO_TRYV(check_name(asked.cluster, "cluster", context.limits.name));
  CO_TRYV(service::authorise_sources(context, call, asked));
  CO_TRY(const service::PropertySources sources, co_await service::find_sources(context, call, asked));
  const bool resolves = resolve.value_or(false);
  co_return co_await build_response(context, call, request, service::bytes_to_merge(sources, resolves),
                                    [&] { return merged_response(sources, resolves); });
}

}  // namespace

void add_merged_routes(http::Router& router, service::Context& context) {
  router.add(http::Method::get, "/v1/merged/{env}/{app}/{cluster}", authenticated(context, read_merged),
             http::Cost::bounded);
}

}  // namespace cc::api::native
