// The configs of an application as one list of keys and values.
#include <utility>

#include "contract/configs/configs.h"
#include "documents/keys/merged_document.h"
#include "server/api/authentication.h"
#include "server/api/native/errors.h"
#include "server/api/native/handler.h"
#include "server/api/native/routes.h"
#include "server/api/shared_response.h"
#include "server/service/configs/property_sources.h"
#include "server/service/response_work.h"

namespace cc::api::native {
namespace {

Result<std::optional<Format>> document_format(const std::optional<std::string>& name) {
  if (!name) return std::nullopt;
  if (*name == "json") return Format::json;
  if (*name == "yaml") return Format::yaml;
  return fail(errors::MergedFormatInvalid{});
}

Result<std::string> merged_json(const service::Call& call, const service::PropertySources& sources, bool resolve,
                                std::optional<Format> as, const std::vector<std::string>& left_out) {
  FlatKeys written = service::merged_keys(sources);
  FlatKeys resolved;
  if (resolve) {
    TRY(resolved, service::resolved_keys(sources, written));
  }
  FlatKeys& keys = resolve ? resolved : written;
  contract::Merged merged{.revision = service::revision_of(sources), .left_out = left_out};
  merged.secret = service::has_secrets(sources);
  for (const service::PropertySource& source : sources)
    merged.sources.emplace_back(source.name);
  if (as) {
    TRY(merged.document, merged_document(service::document_texts(call, sources), *as, written, keys));
  }
  merged.keys.reserve(keys.size());
  for (FlatKey& each : keys)
    merged.keys.emplace_back(std::move(each.key), std::move(each.value));
  return json::serialize(contract::to_json(merged));
}

Task<Result<http::Response>> read_merged(service::Context& context, const service::Call& call,
                                         contract::ConfigsToMerge wanted, http::Request& request) {
  CO_TRY(const std::optional<Format> as, document_format(wanted.as));
  service::SourcesRequest asked{.environment = std::move(wanted.environment),
                                .applications = {std::move(wanted.application)},
                                .cluster = std::move(wanted.cluster)};
  if (wanted.profiles) asked.profiles = service::source_names_in(*wanted.profiles);
  std::vector<std::string> left_out = service::choose_configs(context, call, wanted.configs, asked);
  if (service::is_slow_to_select(context, call, asked) && request.defer()) co_return http::Response();
  CO_TRYV(check_name(asked.cluster, "cluster", context.limits.name));
  CO_TRYV(service::authorize_sources(context, call, asked));
  CO_TRY(const service::SelectedSourcesPtr found, co_await service::find_sources(context, call, asked));
  record_client(context, request, call, *found, kNativeProtocol);
  left_out = service::without_sources(std::move(left_out), found->sources);
  SharedBody body{.key = service::AnswerKey("merged"),
                  .maker = call.owner(),
                  // A document needs the configs to be parsed again.
                  .work = as ? service::kLargeResponse : service::bytes_to_merge(*found, wanted.resolve),
                  .make = [&] { return merged_json(call, found->sources, wanted.resolve, as, left_out); }};
  body.key.add(wanted.resolve ? "resolved" : "").add(as ? to_string(*as) : "").add_sources(found->key);
  for (const std::string& name : left_out)
    body.key.add(name);
  co_return co_await shared_response(context, request, http::Response::json(200, {}), std::move(body));
}

}  // namespace

void add_merged_routes(Routes& routes) {
  routes.serve(contract::kReadMerged, read_merged, {.cost = http::Cost::bounded});
}

}  // namespace cc::api::native
