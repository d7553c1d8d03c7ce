// Reads namespaces, and takes reports about them.
#include <algorithm>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include <boost/json.hpp>
#include <fmt/compile.h>
#include <fmt/format.h>

#include "documents/keys/nested_keys.h"
#include "documents/keys/properties_text.h"
#include "server/api/apollo/authentication.h"
#include "server/api/apollo/incremental.h"
#include "server/api/apollo/namespace.h"
#include "server/api/apollo/request.h"
#include "server/api/apollo/routes.h"
#include "server/api/authentication.h"
#include "server/api/cached_response.h"
#include "server/api/client_report.h"
#include "server/api/spring_responses.h"
#include "server/api/untrusted_content.h"
#include "server/service/cluster/read_consistency.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::api::apollo {
namespace {

enum class ResponseForm { configs, incremental, json, properties, raw };

// Whether the keys are in an object that also has the release key.
bool has_release_key(ResponseForm form) {
  return form == ResponseForm::configs || form == ResponseForm::incremental;
}

// The namespace that a path names.
struct NamespaceSelection {
  NamespaceSearchScope scope;
  NamespaceName name;
  NamespaceReleases published;
  std::string release_key;  // of `published`
  bool include_shared = false;
};
using NamespaceCache = service::ReleaseSelectionCache<NamespaceSelection>;

NamespaceCache::Ptr select_namespace(const service::ServiceContext& services, NamespaceCache& selections,
                                     const service::RequestContext& ctx, const http::Request& request,
                                     const std::string& application) {
  const std::string& environment = request.path_params.at(0);
  const std::string data_center =
      request.target.contains("dataCenter=") ? request.query_param("dataCenter").value_or("") : "";
  const bool include_shared = can_read_shared_application(services, *ctx.caller, environment);
  const auto count_changes = [&](std::string_view application_name) {
    return services.view.prefix_generation(fmt::format(FMT_COMPILE("{}/{}/"), environment, application_name));
  };
  const std::uint64_t changes =
      count_changes(application) +
      (include_shared ? count_changes(services.user_directory->auth_policy().shared_application) : 0);
  const std::string name = fmt::format(FMT_COMPILE("{}{}?{}"), int{include_shared}, request.path(), data_center);
  if (NamespaceCache::Ptr cached = selections.find(name, changes); cached && cached->scope.application == application)
    return cached;

  auto selected = std::make_shared<NamespaceSelection>();
  selected->scope = make_search_scope(environment, application, request.path_params.at(2), data_center);
  selected->name = NamespaceName::parse(request.path_params.at(3));
  selected->include_shared = include_shared;
  selected->published =
      find_namespace_releases(services, selected->scope, selected->name, include_shared, view::kBaselineInstance);
  const ReleasePtr &own = selected->published.application_release, &shared = selected->published.shared_release;
  selected->release_key = make_release_key(own, shared);
  std::size_t bytes = sizeof(NamespaceSelection) + (1 + selected->name.candidate_config_names.size()) * name.size();
  for (const ReleasePtr& release : {own, shared})
    bytes += release ? sizeof(Release) + release->content.size() : 0;
  selections.put(name, changes, selected, bytes, ctx.quota_owner());
  return selected;
}

// Clients that are not written in Java may send their address only when they read.
void record_reads(service::ServiceContext& services, const http::Request& request, const service::RequestContext& ctx,
                  const NamespaceSelection& selected, const NamespaceReleases& found) {
  for (const ReleasePtr* const release : {&found.application_release, &found.shared_release}) {
    if (!*release || !service::should_record_instance_read(
                         services, service::get_requester_id(ctx), service::hash_instance(ctx.instance),
                         (*release)->address_text, (*release)->revision, services.clock.wall_time()))
      continue;
    service::Requester requester = make_requester(request, *ctx.caller, kProtocol.name, ctx.instance);
    requester.polls_without_ip = !is_java_client(request);
    service::record_instance_read(services, requester, **release,
                                  request.query_param("releaseKey").value_or("").empty());
    // A client that never polls would also read a new config that takes the place of this one.
    FutureSources future = list_future_sources(
        find_all_namespace_locations(services, selected.scope, selected.name, selected.include_shared, ctx.instance),
        selected.name, ctx.instance);
    std::ranges::move(future.addresses, std::back_inserter(future.prefixes));
    service::record_future_reads(services, requester, future.prefixes, nullptr);
  }
}

// Returns the tombstones that changes in progress put in place of the `published` configs.
NamespaceReleases find_deletions(const service::ServiceContext& services, const service::RequestContext& ctx,
                                 const NamespaceReleases& published) {
  const auto find_deletion = [&](const ReleasePtr& release) {
    const ReleasePtr served = release ? services.view.find(release->address_text, ctx.instance) : nullptr;
    return served && served->deleted ? served : nullptr;
  };
  return {.application_release = find_deletion(published.application_release),
          .shared_release = find_deletion(published.shared_release)};
}

// --- building a response ---

// All that a body is made from.
struct BodyInputs {
  ResponseForm form;
  std::string_view application, cluster, name;  // as the body names them
  bool is_text;
  NamespaceReleases served;  // as the caller sees them
  std::string_view release_key;
};

service::ResponseCacheKey make_cache_key(const BodyInputs& inputs) {
  service::ResponseCacheKey key(inputs.form == ResponseForm::configs       ? "apollo configs"
                                : inputs.form == ResponseForm::incremental ? "apollo incremental"
                                : inputs.form == ResponseForm::json        ? "apollo json"
                                                                           : "apollo properties");
  if (has_release_key(inputs.form))
    key.add_parameter(inputs.application).add_parameter(inputs.cluster).add_parameter(inputs.name);
  key.add_parameter(inputs.is_text ? "text" : "")
      .add_release(inputs.served.application_release.get())
      .add_release(inputs.served.shared_release.get());
  return key;
}

// The shared one first; none for a text.
Task<Result<std::vector<service::FlatConfigPtr>>> load_parsed_configs(service::ServiceContext& services,
                                                                      const service::RequestContext& ctx,
                                                                      const BodyInputs& inputs) {
  std::vector<service::FlatConfigPtr> configs;
  if (inputs.is_text) co_return configs;
  for (const ReleasePtr& release : releases_in_merge_order(inputs.served)) {
    CO_TRY(service::FlatConfigPtr config, co_await services.flat_config_cache.get_or_parse(services, ctx, release));
    configs.push_back(std::move(config));
  }
  co_return configs;
}

std::string format_namespace_members(const BodyInputs& inputs) {
  return fmt::format(R"("appId":{},"cluster":{},"namespaceName":{})", boost::json::serialize(inputs.application),
                     boost::json::serialize(inputs.cluster), boost::json::serialize(inputs.name));
}

std::string render_body(const service::RequestContext& ctx, const BodyInputs& inputs,
                        const std::vector<service::FlatConfigPtr>& configs) {
  FlatKeyValues keys = merge_items(configs);
  if (inputs.is_text)
    keys.push_back(
        {"content", service::reveal_content(ctx, inputs.served.application_release ? *inputs.served.application_release
                                                                                   : *inputs.served.shared_release)});
  if (inputs.form == ResponseForm::properties) return format_properties(keys);
  std::string configurations = to_flat_json(keys);
  if (inputs.form == ResponseForm::json) return configurations;
  return fmt::format(R"({{{},"configurations":{},"releaseKey":"{}"}})", format_namespace_members(inputs),
                     configurations, inputs.release_key);
}

// --- a read ---

struct Client {
  service::SessionPtr session;
  std::string application;  // as it is spelled here
};

// The first captures are the environment and the application.
Task<Result<Client>> authenticate_client(service::ServiceContext& services, const http::Request& request) {
  const std::string &environment = request.path_params.at(0), &app_id = request.path_params.at(1);
  const std::string respelled = find_application_ignoring_case(services, environment, app_id);
  const std::string& application = respelled.empty() ? app_id : respelled;
  auto opened = try_authenticate_with_likely_keys(services, request, environment, application);
  if (!opened) opened = co_await authenticate_with_all_keys(services, request, environment, application);
  CO_TRY(service::SessionPtr session, *std::move(opened));
  const bool is_respelled = !respelled.empty() && can_read_application(services, session, environment, respelled);
  co_return Client{.session = std::move(session), .application = is_respelled ? respelled : app_id};
}

// Captures: environment, application, cluster, namespace.
Task<Result<http::Response>> read_namespace(service::ServiceContext& services, NamespaceCache& selections,
                                            http::Request& request, ResponseForm form) {
  const std::string &environment = request.path_params.at(0), &app_id = request.path_params.at(1);
  if (request.path_params.at(3).ends_with('/')) request.path_params.at(3).pop_back();
  CO_TRY(const Client client, co_await authenticate_client(services, request));
  const auto& [session, application] = client;
  CO_TRY(service::RequestContext ctx, authorize_client(services, request, session, environment, application));
  // A client that was notified at another site and then receives the old content retries only after minutes.
  if (const Revision known = client_known_revision(request); known > services.view.revision()) {
    static_cast<void>(co_await service::await_client_revision(services, session, known));
    CO_TRY(ctx, authorize_client(services, request, session, environment, application));
  }

  const NamespaceCache::Ptr selected = select_namespace(services, selections, ctx, request, application);
  const NamespaceReleases found =
      selected->published.depends_on_instance
          ? find_namespace_releases(services, selected->scope, selected->name, selected->include_shared, ctx.instance)
          : selected->published;
  // agollo does not acknowledge the notification of a config that is gone, so only its read shows that it has a
  // deletion.
  if (selected->published.depends_on_instance)
    record_reads(services, request, ctx, *selected, find_deletions(services, ctx, selected->published));
  if (!service::is_fully_propagated(services))
    co_await service::await_applications_propagated(services, environment, {&application, 1});
  if (!found) {
    co_return fail(Code::not_found, fmt::format("No config {} in {}/{}, cluster {} or default",
                                                selected->name.candidate_config_names.front(), environment, application,
                                                selected->scope.clusters.front()));
  }
  NamespaceReleases served;
  CO_TRY(served.application_release,
         service::reveal_release(services, ctx, found.application_release, service::Recipient::program));
  CO_TRY(served.shared_release,
         service::reveal_release(services, ctx, found.shared_release, service::Recipient::program));
  record_reads(services, request, ctx, *selected, found);
  services.read_counts->add(environment);
  if (form == ResponseForm::raw && !selected->name.is_text) form = ResponseForm::properties;
  if (form == ResponseForm::raw)
    co_return raw_content_response(served.application_release ? served.application_release : served.shared_release);
  const std::string release_key = form == ResponseForm::incremental ? make_incremental_release_key(served)
                                  : served == selected->published
                                      ? selected->release_key
                                      : make_release_key(served.application_release, served.shared_release);
  if (has_release_key(form) && request.target.contains("releaseKey=") &&
      request.query_param("releaseKey") == release_key)
    co_return http::Response(304);

  const BodyInputs inputs{
      .form = form,
      .application = app_id,
      .cluster = found.application_release ? found.application_release->address.cluster : request.path_params.at(2),
      .name = request.path_params.at(3),
      .is_text = selected->name.is_text,
      .served = std::move(served),
      .release_key = release_key};
  http::Response response(200);
  add_untrusted_content_headers(response,
                                media_type(form == ResponseForm::properties ? ConfigFormat::text : ConfigFormat::json));
  if (form == ResponseForm::incremental && !inputs.is_text) {
    const std::string client_release_key = request.query_param("releaseKey").value_or("");
    const std::string members = fmt::format(R"({},"releaseKey":"{}")", format_namespace_members(inputs), release_key);
    std::optional<CachedBodySpec> changes =
        co_await build_incremental_body(services, ctx, inputs.served, client_release_key, members);
    if (changes) co_return co_await make_cached_response(services, request, std::move(response), *std::move(changes));
  }
  service::ResponseCacheKey key = make_cache_key(inputs);
  if (try_set_cached_body(services, request, key, response)) co_return response;
  CO_TRY(const auto configs, co_await load_parsed_configs(services, ctx, inputs));
  std::uint64_t cost = 0;
  for (const ReleasePtr& release : {found.application_release, found.shared_release})
    cost += release ? release->content.size() : 0;
  for (const service::FlatConfigPtr& config : configs)
    cost = std::max<std::uint64_t>(cost, config->memory_bytes / 2);
  co_return co_await make_cached_response(
      services, request, std::move(response),
      {.cache_key = std::move(key), .quota_owner = ctx.quota_owner(), .estimated_bytes = cost, .build_body = [&] {
         return render_body(ctx, inputs, configs);
       }});
}

// --- a report ---

service::FollowedConfigs resolve_namespace(const service::ServiceContext& services, const service::RequestContext& ctx,
                                           const NamespaceSearchScope& scope,
                                           const contract::ClientReport::Config& config) {
  const NamespaceName name = NamespaceName::parse(config.name);
  const bool include_shared = can_read_shared_application(services, *ctx.caller, scope.environment);
  const NamespaceReleases served = find_namespace_releases(services, scope, name, include_shared, ctx.instance);
  const NamespaceReleases deletions = find_deletions(
      services, ctx, find_namespace_releases(services, scope, name, include_shared, view::kBaselineInstance));
  std::vector<std::string> addresses;
  for (const NamespaceReleases* const releases : {&served, &deletions}) {
    for (const ReleasePtr& release : releases_in_merge_order(*releases))
      addresses.push_back(release->address_text);
  }
  FutureSources future = list_future_sources(
      find_all_namespace_locations(services, scope, name, include_shared, ctx.instance), name, ctx.instance);
  std::ranges::move(future.addresses, std::back_inserter(addresses));
  const auto current = parse_release_key(make_release_key(served.application_release, served.shared_release));
  service::FollowedConfigs followed = resolve_versions(config, std::move(addresses), [&](std::string_view release_key) {
    const std::vector<Revision> revisions = parse_release_key(release_key);
    // No key names the revision of a deletion.
    if (revisions == current) return services.view.revision();
    return revisions.empty() ? Revision{0} : std::ranges::max(revisions);
  });
  followed.prefixes = std::move(future.prefixes);
  return followed;
}

// Captures: environment, application, cluster.
Task<Result<http::Response>> take_report(service::ServiceContext& services, http::Request& request) {
  const std::string& environment = request.path_params.at(0);
  CO_TRY(const Client client, co_await authenticate_client(services, request));
  CO_TRY(const service::RequestContext ctx,
         authorize_client(services, request, client.session, environment, client.application));
  CO_TRY(const contract::ClientReport report, parse_client_report(request));
  const NamespaceSearchScope scope = make_search_scope(environment, client.application, request.path_params.at(2),
                                                       request.query_param("dataCenter").value_or(""));
  std::vector<service::FollowedConfigs> followed;
  followed.reserve(report.configs.size());
  for (const contract::ClientReport::Config& config : report.configs)
    followed.push_back(resolve_namespace(services, ctx, scope, config));
  co_return co_await accept_client_report(services, request, ctx, kProtocol.name, report, followed);
}

}  // namespace

void add_config_routes(http::Router& router, service::ServiceContext& services, const RoutePrefix& prefix) {
  const auto selections = std::make_shared<NamespaceCache>();
  for (const auto& [path, form] :
       {std::pair("configs", ResponseForm::configs), std::pair("incremental/configs", ResponseForm::incremental),
        std::pair("configfiles", ResponseForm::properties), std::pair("configfiles/json", ResponseForm::json),
        std::pair("configfiles/raw", ResponseForm::raw)}) {
    prefix.add_route(router, fmt::format("/{}/{{app}}/{{cluster}}/{{namespace...}}", path),
                     [&services, selections, form](http::Request& request) {
                       return run_spring_handler(services, request,
                                                 read_namespace(services, *selections, request, form));
                     });
  }
  prefix.add_route(
      router, "/reports/{app}/{cluster}",
      [&services](http::Request& request) {
        return run_spring_handler(services, request, take_report(services, request));
      },
      http::Method::post);
}

}  // namespace cc::api::apollo
