// The configs of an application as one list of keys and values.
#include <algorithm>

#include "documents/keys/merged_document.h"
#include "documents/keys/nested_keys.h"
#include "server/api/build_response.h"
#include "server/api/native/handler.h"
#include "server/api/native/routes.h"
#include "server/service/configs/property_sources.h"
#include "server/service/response_work.h"

namespace cc::api::native {
namespace {

// "dev,eu"; no change when the parameter is absent.
void take_names(const http::Request& request, std::string_view parameter, std::vector<std::string>& names) {
  if (const auto list = request.query(parameter)) names = service::source_names_in(*list);
}

std::vector<DocumentText> document_texts(const service::PropertySources& sources) {
  std::vector<DocumentText> texts;
  for (const service::PropertySource& source : sources) {
    texts.push_back({.format = source.config->release->format,
                     .content = source.config->release->content,
                     .number = static_cast<std::size_t>(source.document - source.config->documents.data())});
  }
  return texts;
}

Result<std::optional<Format>> document_format(const http::Request& request) {
  const auto name = request.query("as");
  if (!name) return std::nullopt;
  if (*name == "json") return Format::json;
  if (*name == "yaml") return Format::yaml;
  return fail(Code::invalid_argument, "as must be json or yaml");
}

Result<http::Response> merged_response(const service::PropertySources& sources, bool resolve,
                                       std::optional<Format> as) {
  const FlatKeys written = service::merged_keys(sources);
  FlatKeys resolved;
  if (resolve) {
    TRY(resolved, resolve_placeholders(written));
  }
  const FlatKeys& keys = resolve ? resolved : written;
  json::array names;
  for (const service::PropertySource& source : sources)
    names.emplace_back(source.name);
  json::object values;
  for (const auto& [key, value, type] : keys)
    values.emplace(key, value);
  const bool secret = std::ranges::any_of(sources, [](const auto& source) {
    return source.config->release->secret || source.config->release->shows_values;
  });
  json::object body{{"revision", service::revision_of(sources)}, {"secret", secret}};
  body["sources"] = std::move(names);
  body["keys"] = std::move(values);
  if (as) {
    TRY(body["document"], merged_document(document_texts(sources), *as, written, keys));
  }
  return json_response(200, std::move(body));
}

Task<Result<http::Response>> read_merged(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query_of_read(request, {"profiles", "configs", "resolve", "as"}));
  CO_TRY(const std::optional<Format> as, document_format(request));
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
  // A document needs the configs to be parsed again.
  const std::uint64_t work = as ? service::kLargeResponse : service::bytes_to_merge(sources, resolves);
  co_return co_await build_response(context, call, request, work,
                                    [&] { return merged_response(sources, resolves, as); });
}

}  // namespace

void add_merged_routes(Routes& routes) {
  http::Router& router = routes.router();
  service::Context& context = routes.context();
  router.add(http::Method::get, "/v1/merged/{env}/{app}/{cluster}", authenticated(context, read_merged),
             http::Cost::bounded);
}

}  // namespace cc::api::native
