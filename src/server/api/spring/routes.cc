#include "server/api/spring/routes.h"

#include <algorithm>
#include <array>
#include <span>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/text.h"
#include "documents/keys/nested_keys.h"
#include "documents/keys/properties_text.h"
#include "model/name_mappings.h"
#include "model/quote.h"
#include "server/api/authentication.h"
#include "server/api/cached_response.h"
#include "server/api/client_report.h"
#include "server/api/spring/request.h"
#include "server/api/spring_responses.h"
#include "server/service/instances/instance_record.h"
#include "server/service/instances/instance_tracking.h"
#include "server/service/reads/config_lookup.h"
#include "server/service/reads/property_sources.h"
#include "server/service/response_queue.h"
#include "server/service/scopes/mappings.h"
#include "server/service/secrets/secret_visibility.h"
#include "store/encryption/inline_values.h"

namespace cc::api::spring {
namespace {

namespace json = boost::json;
using service::PropertySource;
using service::PropertySources;
using service::PropertySourcesRequest;

constexpr std::string_view kPlainJson = "application/json";
constexpr std::string_view kVersionedJson = "application/vnd.spring-cloud.config-server.v2+json";

// Must be called before admit_query().
service::RequestedScopeNames names_with_label(const PropertySourcesRequest& query) {
  if (query.cluster.empty()) return {};
  return {.spring_label = query.cluster, .spring_applications = fmt::to_string(fmt::join(query.applications, ","))};
}

// Sets the instance's application, and replaces the label in `query`, a Git branch in Spring's server, by the cluster
// that it is mapped to, or else the one of the same name. "main" and "master" mean "default" unless one of the
// applications has such a cluster. Fails with not_found if none has the cluster, so that a client with several labels
// tries the next.
Task<Result<>> admit_query(service::ServiceContext& services, service::RequestContext& ctx,
                           PropertySourcesRequest& query) {
  CO_TRYV(service::authorize_property_sources(services, ctx, query));
  service::assign_instance_application(ctx.instance, *ctx.caller, query.applications.front());
  if (query.cluster.contains(',')) {
    co_return fail(Code::invalid_argument,
                   "Several labels in one request are not supported. Set spring.cloud.config.send-all-labels to false");
  }
  const std::string label = query.cluster;
  query.cluster = services.mappings->resolve(NameMappingKind::spring_label, label);
  if (co_await service::is_config_cluster_served(services, ctx, query.environment, query.applications, query.cluster))
    co_return Result<>();
  co_return fail(Code::not_found,
                 fmt::format("No cluster {} in {}/{}. The label of a client names a cluster, unless it is mapped: "
                             "config-center app mapping set spring-label {} default",
                             quote_for_message(query.cluster), query.environment, fmt::join(query.applications, ","),
                             quote_for_message(label)));
}

// A client with several labels goes on to the next, and would come back to this one if it were served. So it is an
// instance of any config that creates the cluster.
void record_refused_label(service::ServiceContext& services, const service::RequestContext& ctx,
                          const http::Request& request, const PropertySourcesRequest& query,
                          const service::RequestedScopeNames& names) {
  // The name of a Git branch need not be that of a cluster, but it can be mapped to one.
  const std::string cluster = validate_name(query.cluster, "cluster") ? query.cluster : percent_encode(query.cluster);
  std::vector<std::string> directories;
  directories.reserve(query.applications.size());
  for (const std::string& application : query.applications)
    directories.push_back(fmt::format("{}/{}/{}/", query.environment, application, cluster));
  service::Requester requester = make_requester(request, *ctx.caller, kProtocol.name, ctx.instance);
  requester.requested_names = names;
  service::record_future_reads(services, requester, directories, nullptr);
}

// Returns the configs in use, and the tombstones that changes in progress put in place of others.
std::vector<ReleasePtr> find_followed_releases(const service::ServiceContext& services,
                                               const service::RequestContext& ctx,
                                               const service::ResolvedPropertySources& found) {
  std::vector<ReleasePtr> releases = found.releases;
  for (const view::PackedReleasePtr& searched : found.searched_releases) {
    const ReleasePtr served = searched->overlay() ? services.view.find(searched->address(), ctx.instance) : nullptr;
    if (service::withdraws_keys(*searched, served)) releases.push_back(served);
  }
  return releases;
}

// Returns "" for no releases.
std::string format_version(std::span<const ReleasePtr> releases) {
  return releases.empty() ? "" : std::to_string(std::ranges::max(releases, {}, &Release::revision)->revision);
}

// --- the configuration of an application ---

bool is_conditional(const PropertySource& source) {
  return !source.document->profile_expressions.empty();
}

// Numbers keep their digits, also those that no type of the JSON library can hold.
void append_source(std::string& list, std::string_view name, std::span<const PropertySource> documents) {
  list += fmt::format(R"({}{{"name":{},"source":{{)", list.empty() ? "" : ",", json::serialize(name));
  bool first = true;
  for (const auto& [key, value, type] : service::merge_spring_sources(documents)) {
    if (!std::exchange(first, false)) list += ',';
    list.append(json::serialize(key)).append(":");
    list += type == FlatValueType::number || type == FlatValueType::boolean ? value : json::serialize(value);
  }
  list += "}}";
}

// When an application is refreshed, Spring Cloud replaces the sources with the same names, and keeps those that the
// response lacks. So each config is always one source with its key as the name, however many documents it has, and an
// empty one when it has no keys or was deleted.
//
// Documents for some profiles, and those that follow them, are sources of their own: a client asks once without and
// once with its profiles, and of two sources with the same name it uses only one.
std::string sources_json(const service::ResolvedPropertySources& found) {
  const std::span<const PropertySource> sources = found.sources;
  std::string list;
  std::size_t next = 0;
  for (const SearchedConfig& config : found.config_precedences) {
    std::size_t first = config.cumulative_document_count;
    while (first > next && sources[first - 1].config->release->address_text == config.address &&
           !is_conditional(sources[first - 1]))
      --first;
    for (; next < first; ++next) {
      const PropertySource& source = sources[next];
      const auto number = source.document - source.config->documents.data();
      append_source(list, fmt::format("{} (document #{})", source.config->release->address_text, number),
                    sources.subspan(next, 1));
    }
    append_source(list, config.address, sources.subspan(first, config.cumulative_document_count - first));
    next = config.cumulative_document_count;
  }
  return "[" + list + "]";
}

std::string environment_json(std::string_view applications, std::string_view profiles, std::string_view label,
                             std::string_view version, const service::ResolvedPropertySources& found) {
  const auto text_or_null = [](std::string_view text) { return text.empty() ? json::value() : json::value(text); };
  std::string text = json::serialize(json::object{{"name", applications},
                                                  {"profiles", json::array{json::value(profiles)}},
                                                  {"label", text_or_null(label)},
                                                  {"version", text_or_null(version)},
                                                  {"state", nullptr}});
  text.insert(text.size() - 1, R"(,"propertySources":)" + sources_json(found));
  return text;
}

Task<Result<http::Response>> read_environment(service::ServiceContext& services, const service::RequestContext& ctx,
                                              http::Request& request, const service::ResolvedPropertySources& found,
                                              const std::string& label) {
  const std::string &applications = request.path_params.at(1), &profiles = request.path_params.at(2);
  const std::string version = format_version(find_followed_releases(services, ctx, found));
  CachedBodySpec body{.cache_key = service::ResponseCacheKey("spring environment"),
                      .quota_owner = ctx.quota_owner(),
                      .estimated_bytes = service::estimate_merge_bytes(found, false),
                      .build_body = [&] { return environment_json(applications, profiles, label, version, found); }};
  body.cache_key.add_parameter(applications).add_parameter(profiles).add_parameter(label).add_parameter(version);
  body.cache_key.append_key(found.cache_key);
  http::Response response(200);
  response.add_header("Content-Type", request.header("Accept").contains(kVersionedJson) ? kVersionedJson : kPlainJson);
  co_return co_await make_cached_response(services, request, std::move(response), std::move(body));
}

// --- the same as one file ---

// Spring's server replaces placeholders in the text of YAML, so `port: ${PORT:80}` becomes a number.
void infer_resolved_types(FlatKeyValues& resolved, const FlatKeyValues& unresolved) {
  for (std::size_t i = 0; i < resolved.size(); ++i) {
    FlatKeyValue& entry = resolved[i];
    if (entry.value == unresolved[i].value || !is_number_or_boolean(entry.value)) continue;
    entry.type = entry.value == "true" || entry.value == "false" ? FlatValueType::boolean : FlatValueType::number;
  }
}

Result<std::string> render_merged_file(const service::RequestContext& ctx, const PropertySources& sources,
                                       std::string_view format, bool resolve) {
  TRY(FlatKeyValues keys, service::merge_encrypted_spring_sources(ctx, sources));
  if (resolve) {
    TRY(FlatKeyValues resolved, resolve_placeholders(keys));
    if (format != "json") infer_resolved_types(resolved, keys);
    keys = std::move(resolved);
  }
  insert_decrypted_values(keys, service::reveal_encrypted_values(ctx, sources));
  if (format == "json") return to_nested_json(keys);
  return format == "properties" ? format_properties(keys) : to_nested_yaml(keys);
}

Task<Result<http::Response>> read_merged(service::ServiceContext& services, const service::RequestContext& ctx,
                                         http::Request& request, const service::ResolvedPropertySources& found,
                                         std::string_view format) {
  CO_TRY(const bool resolve, should_resolve_placeholders(request));
  const bool parses_again =
      std::ranges::any_of(found.sources, [](const PropertySource& source) { return source.encrypted != nullptr; });
  CachedBodySpec body{
      .cache_key = service::ResponseCacheKey("spring merged"),
      .quota_owner = ctx.quota_owner(),
      .estimated_bytes = (parses_again ? service::kMergeCostFactor : 1) * service::estimate_merge_bytes(found, resolve),
      .build_body = [&] { return render_merged_file(ctx, found.sources, format, resolve); }};
  body.cache_key.add_parameter(format).add_parameter(resolve ? "resolved" : "").append_key(found.cache_key);
  http::Response response = format == "json" ? http::Response::json(200, {}) : http::Response::text(200, {});
  co_return co_await make_cached_response(services, request, std::move(response), std::move(body));
}

// --- one config as text ---

// Searches the applications and the shared one. A repository file such as shop-dev.yml is also found by its old name.
ReleasePtr find_file(const service::ServiceContext& services, const service::RequestContext& ctx,
                     const PropertySourcesRequest& query, std::string_view file) {
  const std::array<std::string_view, 1> label{query.cluster};
  const auto clusters = service::cluster_search_order(label);
  const auto find = [&](const std::string& application, std::string_view name) {
    return service::find_config(services.view, query.environment, application, clusters,
                                candidate_file_names(name, query.profiles), ctx.instance);
  };
  std::vector<std::string> applications = query.applications;
  const std::string& shared = services.user_directory->auth_policy().shared_application;
  if (!shared.empty() && ctx.caller->has_permission(Permission::read, query.environment, shared))
    applications.push_back(shared);
  for (const std::string& application : applications) {
    if (ReleasePtr release = find(application, file)) return release;
  }
  // Spring's server gives every file to every application. Here the caller must be allowed to read its owner.
  std::vector<std::string> owners = query.applications;
  const std::string_view stem = file.substr(0, std::min(file.rfind('.'), services.limits.max_name_bytes));
  for (std::size_t end = stem.size(); end != 0 && end != std::string_view::npos; end = stem.rfind('-', end - 1)) {
    std::string owner(stem.substr(0, end));
    if (!owner.contains('/') && ctx.caller->has_permission(Permission::read, query.environment, owner))
      owners.push_back(std::move(owner));
  }
  for (const std::string& application : owners) {
    const auto config = file_to_config_name(file, application);
    if (ReleasePtr release = config ? find(application, *config) : nullptr) return release;
  }
  return nullptr;
}

// `encrypted` is null unless `release` has decrypted values.
Result<std::string> resolve_file_placeholders(const service::RequestContext& ctx, const Release& release,
                                              const service::EncryptedSource* encrypted,
                                              const PropertySources& sources) {
  TRY(const FlatKeyValues keys, service::merge_encrypted_spring_sources(ctx, sources));
  TRY(const std::string text,
      resolve_text_placeholders(service::reveal_content(ctx, encrypted != nullptr ? *encrypted->release : release),
                                keys));
  DecryptedValues values = service::reveal_encrypted_values(ctx, sources);
  if (encrypted != nullptr) values.insert(encrypted->values.begin(), encrypted->values.end());
  return encryption::insert_decrypted_values(release.format, text, values);
}

Task<Result<http::Response>> read_file(service::ServiceContext& services, const service::RequestContext& ctx,
                                       http::Request& request, const PropertySourcesRequest& query,
                                       const service::RequestedScopeNames& names) {
  const std::string& file = request.path_params.back();
  CO_TRY(const bool resolve, should_resolve_placeholders(request));
  const ReleasePtr stored = find_file(services, ctx, query, file);
  const encryption::KeyringPtr keyring = services.keyring;
  if (!service::is_fully_propagated(services))
    co_await service::await_applications_propagated(services, query.environment, query.applications);
  if (!stored) {
    co_return fail(Code::not_found,
                   fmt::format("No config {} in {}/{}", file, query.environment, query.applications.front()));
  }
  CO_TRY(const ReleasePtr release, service::reveal_release(services, ctx, stored, service::Recipient::program));
  services.read_counts->add(query.environment);
  record_instance_read(services, request, ctx, *release, kProtocol.name, names);
  const std::string& content = service::reveal_content(ctx, *release);
  if (!resolve || request.header("Accept").starts_with("application/octet-stream") || !content.contains("${"))
    co_return raw_content_response(release);
  CO_TRY(const service::ResolvedPropertySourcesPtr found,
         co_await service::resolve_property_sources(services, ctx, query));
  record_instance_read(services, request, ctx, *found, kProtocol.name, names);
  CachedBodySpec body{.cache_key = service::ResponseCacheKey("spring file"),
                      .quota_owner = ctx.quota_owner(),
                      .estimated_bytes = service::kLargeResponseThresholdBytes,
                      .build_body = [&] {
                        const auto encrypted =
                            release->is_revealed ? service::make_encrypted_source(*keyring, ctx, stored) : nullptr;
                        return resolve_file_placeholders(ctx, *release, encrypted.get(), found->sources);
                      }};
  body.cache_key.add_release(release.get()).append_key(found->cache_key);
  co_return co_await make_cached_response(services, request, make_empty_content_response(release->format),
                                          std::move(body));
}

// --- a report ---

// Each name is the path of a read: "{applications}/{profiles}[/{label}]".
Task<Result<http::Response>> take_report(service::ServiceContext& services, http::Request& request) {
  CO_TRY(service::RequestContext ctx, authenticate(services, request, extract_authorization(request)));
  CO_TRY(const contract::ClientReport report, parse_client_report(request));
  std::vector<service::FollowedConfigs> followed;
  for (const contract::ClientReport::Config& config : report.configs) {
    std::vector<std::string_view> path = split(config.name, '/');
    path.resize(3);
    PropertySourcesRequest query = make_property_sources_request(request.path_params.at(0), path[0], path[1], path[2]);
    // An optional import can fail, and the program goes on with the others.
    if (const Result<> admitted = co_await admit_query(services, ctx, query); !admitted) {
      if (report.configs.size() > 1) continue;
      co_return fail(admitted.error());
    }
    CO_TRY(const service::ResolvedPropertySourcesPtr found,
           co_await service::resolve_property_sources(services, ctx, query));
    const std::vector<ReleasePtr> releases = find_followed_releases(services, ctx, *found);
    std::vector<std::string> addresses;
    addresses.reserve(releases.size());
    for (const ReleasePtr& release : releases)
      addresses.push_back(release->address_text);
    followed.push_back(resolve_versions(config, std::move(addresses), [](std::string_view version) {
      return parse_uint(version, "version").value_or(0);
    }));
    followed.back().is_applied_exact = followed.back().applied != 0;
    followed.back().prefixes = found->directories;
    followed.back().selection = found->selection;
  }
  co_return co_await accept_client_report(services, request, ctx, kProtocol.name, report, followed);
}

// --- dispatch by the form of the path ---

Task<Result<http::Response>> read_path(service::ServiceContext& services, http::Request& request) {
  const std::vector<std::string>& path = request.path_params;  // the environment, and one to four more segments
  const bool is_file = path.size() == 5 || (path.size() == 4 && request.query_param("useDefaultLabel"));
  const auto merged = path.size() < 4 ? parse_merged_file_name(path.back()) : std::nullopt;
  PropertySourcesRequest query;
  if (merged) {
    query =
        make_property_sources_request(path[0], merged->application, merged->profiles, path.size() == 3 ? path[1] : "");
  } else if (path.size() == 2 || (path.size() == 3 && has_merged_file_extension(path[2]))) {
    co_return fail(Code::not_found,
                   fmt::format("{} has no profile. Use a path such as /shop/default or /shop-dev.yml", path.back()));
  } else {
    const bool has_label = path.size() == (is_file ? 5 : 4);
    query = make_property_sources_request(path[0], path[1], path[2], has_label ? path[3] : "");
  }

  const service::RequestedScopeNames names = names_with_label(query);
  CO_TRY(service::RequestContext ctx, authenticate(services, request, extract_authorization(request)));
  if (Result<> admitted = co_await admit_query(services, ctx, query); !admitted) {
    if (admitted.error().code == Code::not_found) record_refused_label(services, ctx, request, query, names);
    co_return fail(std::move(admitted).error());
  }
  if (service::is_property_source_lookup_expensive(services, ctx, query) && request.try_defer_to_background())
    co_return http::Response();
  if (is_file) co_return co_await read_file(services, ctx, request, query, names);

  CO_TRY(const service::ResolvedPropertySourcesPtr found,
         co_await service::resolve_property_sources(services, ctx, query));
  if (!service::is_fully_propagated(services))
    co_await service::await_applications_propagated(services, query.environment, query.applications);
  record_instance_read(services, request, ctx, *found, kProtocol.name, names);
  if (merged) co_return co_await read_merged(services, ctx, request, *found, merged->format);
  co_return co_await read_environment(services, ctx, request, *found, names.spring_label);
}

}  // namespace

void add_routes(http::Router& router, service::ServiceContext& services, const RoutePrefix& prefix) {
  const auto handler = [&services](http::Request& request) {
    return run_spring_handler(services, request,
                              is_read_request(request) ? read_path(services, request) : take_report(services, request));
  };
  for (const char* path : {"/{file}", "/{application}/{profiles}", "/{application}/{profiles}/{label}",
                           "/{application}/{profiles}/{label}/{file...}"})
    prefix.add_route(router, path, handler);
  prefix.add_route(router, "/reports", handler, http::Method::post);
}

constexpr Protocol kProtocol{.name = "spring",
                             .add_routes = [](http::Router& router, service::ServiceContext& services,
                                              const ProtocolOptions&) { add_routes(router, services); }};

}  // namespace cc::api::spring
