// The configs of an application as one list of keys and values.
#include <utility>

#include "contract/configs/configs.h"
#include "documents/keys/nested_keys.h"
#include "documents/merge/merged_document.h"
#include "server/api/authentication.h"
#include "server/api/cached_response.h"
#include "server/api/native/errors.h"
#include "server/api/native/handler.h"
#include "server/api/native/routes.h"
#include "server/service/reads/property_sources.h"
#include "server/service/response_queue.h"
#include "server/service/secrets/secret_access.h"

namespace cc::api::native {
namespace {

Result<std::optional<ConfigFormat>> document_format(const std::optional<std::string>& name) {
  if (!name) return std::nullopt;
  if (*name == "json") return ConfigFormat::json;
  if (*name == "yaml") return ConfigFormat::yaml;
  return fail(errors::MergedFormatInvalid{});
}

std::vector<std::string> list_masked_configs(const service::PropertySources& sources) {
  std::vector<std::string> addresses;
  for (const service::PropertySource& source : sources) {
    const Release& release = *source.config->release;
    if (service::is_content_masked(release)) addresses.push_back(release.address_text);
  }
  return addresses;
}

Result<std::string> merged_json(const service::RequestContext& ctx, const service::PropertySources& sources,
                                bool resolve, std::optional<ConfigFormat> output_format,
                                const std::vector<std::string>& omitted) {
  TRY(MergedKeys written, service::merge_property_sources(ctx, sources));
  FlatKeyValues resolved;
  if (resolve) {
    TRY(resolved, resolve_placeholders(written.with_literals_escaped()));
  }
  FlatKeyValues& unresolved = written.keys;
  FlatKeyValues& keys = resolve ? resolved : unresolved;
  contract::ReadMergedConfigResponse merged{.revision = service::max_source_revision(sources),
                                            .omitted_configs = omitted,
                                            .masked_configs = list_masked_configs(sources)};
  merged.secret = service::has_secrets(sources);
  for (const service::PropertySource& source : sources)
    merged.sources.emplace_back(source.name);
  const DecryptedValues decrypted = service::reveal_encrypted_values(ctx, sources);
  if (output_format) {
    TRY(merged.document,
        render_merged_document(service::to_merge_inputs(ctx, sources), *output_format, unresolved, keys, decrypted));
  }
  insert_decrypted_values(keys, decrypted);
  merged.keys.reserve(keys.size());
  for (FlatKeyValue& entry : keys)
    merged.keys.emplace_back(std::move(entry.key), std::move(entry.value));
  return json::serialize(contract::to_json(merged));
}

Task<Result<http::Response>> read_merged(service::ServiceContext& services, const service::RequestContext& ctx,
                                         contract::ReadMergedConfigRequest params, http::Request& request) {
  CO_TRY(const std::optional<ConfigFormat> output_format, document_format(params.output_format));
  service::PropertySourcesRequest sources_request{.environment = std::move(params.environment),
                                                  .applications = {std::move(params.application)},
                                                  .cluster = std::move(params.cluster)};
  if (params.profiles) sources_request.profiles = service::parse_name_list(*params.profiles);
  CO_TRYV(service::apply_config_selection(services, ctx, params.configs, sources_request));
  if (service::is_property_source_lookup_expensive(services, ctx, sources_request) && request.try_defer_to_background())
    co_return http::Response();
  CO_TRYV(validate_name(sources_request.cluster, "cluster", services.limits.max_name_bytes));
  CO_TRYV(service::authorize_property_sources(services, ctx, sources_request));
  const bool may_mask = identify_recipient(request, ctx.instance) != service::Recipient::program &&
                        !service::can_reveal_property_sources(services, ctx, sources_request);
  const auto resolve = may_mask ? service::resolve_property_sources_for_person : service::resolve_property_sources;
  CO_TRY(const service::ResolvedPropertySourcesPtr found, co_await resolve(services, ctx, sources_request));
  record_instance_read(services, request, ctx, *found, kNativeProtocolName);
  const std::vector<std::string> omitted = service::visible_left_out_names(ctx, *found);
  CachedBodySpec body{.cache_key = service::ResponseCacheKey("merged"),
                      .quota_owner = ctx.quota_owner(),
                      // The configs are parsed again.
                      .estimated_bytes = output_format
                                             ? service::kLargeResponseThresholdBytes
                                             : service::kMergeCostFactor *
                                                   service::estimate_merge_bytes(*found, params.resolve_placeholders),
                      .build_body = [&] {
                        return merged_json(ctx, found->sources, params.resolve_placeholders, output_format, omitted);
                      }};
  body.cache_key.add_parameter(params.resolve_placeholders ? "resolved" : "")
      .add_parameter(output_format ? to_string(*output_format) : "")
      .append_key(found->cache_key);
  for (const std::string& name : omitted)
    body.cache_key.add_parameter(name);
  // The key of a masked release is that of the real one.
  for (const std::string& address : list_masked_configs(found->sources))
    body.cache_key.add_parameter("/masked/" + address);
  co_return co_await make_cached_response(services, request, http::Response::json(200, {}), std::move(body));
}

}  // namespace

void add_merged_config_routes(RouteRegistry& routes) {
  routes.add_route(contract::kReadMergedConfig, read_merged, {.cost = http::HandlerCost::bounded});
}

}  // namespace cc::api::native
