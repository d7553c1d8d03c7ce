#include "server/api/spring/routes.h"

#include <algorithm>
#include <array>
#include <span>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "documents/keys/nested_keys.h"
#include "documents/keys/properties_text.h"
#include "server/api/authentication.h"
#include "server/api/shared_response.h"
#include "server/api/spring/label.h"
#include "server/api/spring/request.h"
#include "server/api/spring_responses.h"
#include "server/service/cluster/instance_record.h"
#include "server/service/cluster/instance_tracking.h"
#include "server/service/configs/config_lookup.h"
#include "server/service/configs/property_sources.h"
#include "server/service/response_work.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::api::spring {
namespace {

namespace json = boost::json;
using service::PropertySource;
using service::PropertySources;
using service::SourcesRequest;

constexpr std::string_view kPlainJson = "application/json";
constexpr std::string_view kVersionedJson = "application/vnd.spring-cloud.config-server.v2+json";

// Must be called before admit_client().
service::SentNames names_with_label(const SourcesRequest& asked) {
  if (asked.cluster.empty()) return {};
  return {.label = asked.cluster, .applications = fmt::to_string(fmt::join(asked.applications, ","))};
}

// Replaces the label in `asked` by its cluster.
Task<Result<service::Call>> admit_client(service::Context& context, const http::Request& request,
                                         SourcesRequest& asked) {
  const std::string authorization = authorization_of(request);
  CO_TRY(service::Call call, call_of(context, request, authorization));
  CO_TRYV(service::authorize_sources(context, call, asked));
  service::set_application(call.instance, *call.caller, asked.applications.front());
  if (asked.cluster.contains(',')) {
    co_return fail(Code::invalid_argument,
                   "Several labels in one request are not supported. Set spring.cloud.config.send-all-labels to false");
  }
  CO_TRY(asked.cluster, co_await cluster_of_label(context, call, asked));
  co_return call;
}

// --- the configuration of an application ---

bool is_conditional(const PropertySource& source) {
  return !source.document->on_profile.empty();
}

// Numbers keep their digits, also those that no type of the JSON library can hold.
void append_source(std::string& list, std::string_view name, std::span<const PropertySource> documents) {
  const auto text = [](std::string_view of) { return json::serialize(json::string_view(of)); };
  list += fmt::format(R"({}{{"name":{},"source":{{)", list.empty() ? "" : ",", text(name));
  bool first = true;
  for (const auto& [key, value, type] : service::merged_keys(documents)) {
    if (!std::exchange(first, false)) list += ',';
    list.append(text(key)).append(":");
    list += type == ValueType::number || type == ValueType::boolean ? value : text(value);
  }
  list += "}}";
}

// When an application is refreshed, Spring Cloud replaces the sources with the same names, and keeps those that the
// response lacks. So each config is always one source with its key as the name, however many documents it has, and an
// empty one when it has no keys or was deleted.
//
// Documents for some profiles, and those that follow them, are sources of their own: a client asks once without and
// once with its profiles, and of two sources with the same name it uses only one.
std::string sources_json(const service::SelectedSources& found) {
  const std::span<const PropertySource> sources = found.sources;
  std::string list;
  std::size_t next = 0;
  for (const ConfigPlace& config : found.configs) {
    std::size_t first = config.end;
    while (first > next && sources[first - 1].config->release->key_text == config.key &&
           !is_conditional(sources[first - 1]))
      --first;
    for (; next < first; ++next) {
      const PropertySource& one = sources[next];
      const auto number = one.document - one.config->documents.data();
      append_source(list, fmt::format("{} (document #{})", one.config->release->key_text, number),
                    sources.subspan(next, 1));
    }
    append_source(list, config.key, sources.subspan(first, config.end - first));
    next = config.end;
  }
  return "[" + list + "]";
}

std::string environment_json(std::string_view applications, std::string_view profiles, std::string_view label,
                             const service::SelectedSources& found) {
  const auto text_or_null = [](std::string_view text) { return text.empty() ? json::value() : json::value(text); };
  const Revision revision = service::revision_of(found.sources);
  std::string text =
      json::serialize(json::object{{"name", applications},
                                   {"profiles", json::array{json::value(profiles)}},
                                   {"label", text_or_null(label)},
                                   {"version", text_or_null(revision == 0 ? "" : std::to_string(revision))},
                                   {"state", nullptr}});
  text.insert(text.size() - 1, R"(,"propertySources":)" + sources_json(found));
  return text;
}

Task<Result<http::Response>> read_environment(service::Context& context, http::Request& request, SourcesRequest asked) {
  const std::string &applications = request.captures.at(1), &profiles = request.captures.at(2);
  const std::string label = asked.cluster;
  const service::SentNames names = names_with_label(asked);
  CO_TRY(const service::Call call, co_await admit_client(context, request, asked));
  if (service::is_slow_to_select(context, call, asked) && request.defer()) co_return http::Response();
  CO_TRY(const service::SelectedSourcesPtr found, co_await service::find_sources(context, call, asked));
  if (!service::is_all_settled(context))
    co_await service::await_settled_applications(context, asked.environment, asked.applications);
  record_client(context, request, call, *found, kProtocol.name, names);
  SharedBody body{.key = service::AnswerKey("spring environment"),
                  .maker = call.owner(),
                  .work = service::bytes_to_merge(*found, false),
                  .make = [&] { return environment_json(applications, profiles, label, *found); }};
  body.key.add(applications).add(profiles).add(label).add_sources(found->key);
  http::Response response(200);
  response.header("Content-Type", request.header("Accept").contains(kVersionedJson) ? kVersionedJson : kPlainJson);
  co_return co_await shared_response(context, request, std::move(response), std::move(body));
}

// --- the same as one file ---

// Spring's server replaces placeholders in the text of YAML, so `port: ${PORT:80}` becomes a number.
void type_replaced_values(FlatKeys& resolved, const FlatKeys& written) {
  for (std::size_t i = 0; i < resolved.size(); ++i) {
    FlatKey& one = resolved[i];
    if (one.value == written[i].value || !is_literal_value(one.value)) continue;
    one.type = one.value == "true" || one.value == "false" ? ValueType::boolean : ValueType::number;
  }
}

Result<std::string> merged_file(const PropertySources& sources, std::string_view format, bool resolves) {
  FlatKeys keys = service::merged_keys(sources);
  if (resolves) {
    TRY(FlatKeys resolved, resolve_placeholders(keys));
    if (format != "json") type_replaced_values(resolved, keys);
    keys = std::move(resolved);
  }
  if (format == "json") return nested_json(keys);
  return format == "properties" ? properties_text(keys) : nested_yaml(keys);
}

Task<Result<http::Response>> read_merged(service::Context& context, http::Request& request, SourcesRequest asked,
                                         std::string_view format) {
  const service::SentNames names = names_with_label(asked);
  CO_TRY(const service::Call call, co_await admit_client(context, request, asked));
  if (service::is_slow_to_select(context, call, asked) && request.defer()) co_return http::Response();
  CO_TRY(const service::SelectedSourcesPtr found, co_await service::find_sources(context, call, asked));
  if (!service::is_all_settled(context))
    co_await service::await_settled_applications(context, asked.environment, asked.applications);
  record_client(context, request, call, *found, kProtocol.name, names);
  CO_TRY(const bool resolves, resolves_placeholders(request));
  SharedBody body{.key = service::AnswerKey("spring merged"),
                  .maker = call.owner(),
                  .work = service::bytes_to_merge(*found, resolves),
                  .make = [&] { return merged_file(found->sources, format, resolves); }};
  body.key.add(format).add(resolves ? "resolved" : "").add_sources(found->key);
  http::Response response = format == "json" ? http::Response::json(200, {}) : http::Response::text(200, {});
  co_return co_await shared_response(context, request, std::move(response), std::move(body));
}

// --- one config as text ---

// Of the applications or of the shared one. A file of a repository such as shop-dev.yml also has its old name.
ReleasePtr find_file(const service::Context& context, const service::Call& call, const SourcesRequest& asked,
                     std::string_view file) {
  const std::array<std::string_view, 1> label{asked.cluster};
  const auto clusters = service::clusters_to_search(label);
  const auto find = [&](const std::string& application, std::string_view name) {
    return service::find_config(context.view, asked.environment, application, clusters,
                                file_names(name, asked.profiles), call.instance);
  };
  std::vector<std::string> applications = asked.applications;
  const std::string& shared = context.directory->policy().shared_application;
  if (!shared.empty() && call.caller->may(Permission::read, asked.environment, shared)) applications.push_back(shared);
  for (const std::string& application : applications) {
    if (ReleasePtr release = find(application, file)) return release;
  }
  // Spring's server gives every file to every application. Here the caller must be allowed to read its owner.
  std::vector<std::string> owners = asked.applications;
  const std::string_view stem = file.substr(0, std::min(file.rfind('.'), context.limits.name));
  for (std::size_t end = stem.size(); end != 0 && end != std::string_view::npos; end = stem.rfind('-', end - 1)) {
    std::string owner(stem.substr(0, end));
    if (!owner.contains('/') && call.caller->may(Permission::read, asked.environment, owner))
      owners.push_back(std::move(owner));
  }
  for (const std::string& application : owners) {
    const auto config = config_of_file(file, application);
    if (ReleasePtr release = config ? find(application, *config) : nullptr) return release;
  }
  return nullptr;
}

Task<Result<http::Response>> read_file(service::Context& context, http::Request& request, SourcesRequest asked,
                                       std::string_view file) {
  const service::SentNames names = names_with_label(asked);
  CO_TRY(const service::Call call, co_await admit_client(context, request, asked));
  if (service::is_slow_to_select(context, call, asked) && request.defer()) co_return http::Response();
  CO_TRY(const bool resolves, resolves_placeholders(request));
  ReleasePtr release = find_file(context, call, asked, file);
  if (!service::is_all_settled(context))
    co_await service::await_settled_applications(context, asked.environment, asked.applications);
  if (!release) {
    co_return fail(Code::not_found,
                   fmt::format("No config {} in {}/{}", file, asked.environment, asked.applications.front()));
  }
  CO_TRY(release, service::reveal(context, call, std::move(release)));
  context.reads->add(asked.environment);
  record_client(context, request, call, *release, kProtocol.name, ReadKind::by_header, names);
  const std::string& content = service::open_content(call, *release);
  if (!resolves || request.header("Accept").starts_with("application/octet-stream") || !content.contains("${"))
    co_return raw_answer(release);
  CO_TRY(const service::SelectedSourcesPtr found, co_await service::find_sources(context, call, asked));
  record_client(context, request, call, *found, kProtocol.name, names);
  SharedBody body{
      .key = service::AnswerKey("spring file"), .maker = call.owner(), .work = service::kLargeResponse, .make = [&] {
        return resolve_placeholders_in(content, service::merged_keys(found->sources));
      }};
  body.key.add_source(release.get()).add_sources(found->key);
  co_return co_await shared_response(context, request, answer_of_format(release->format), std::move(body));
}

// --- dispatch by the form of the path ---

Task<Result<http::Response>> read_path(service::Context& context, http::Request& request) {
  const std::vector<std::string>& path = request.captures;  // the environment, and one to four more segments
  const std::string& environment = path.at(0);
  if (path.size() == 5) {
    const SourcesRequest asked = sources_request_of(environment, path[1], path[2], path[3]);
    co_return co_await read_file(context, request, asked, path[4]);
  }
  if (path.size() == 4 && request.query("useDefaultLabel")) {
    const SourcesRequest asked = sources_request_of(environment, path[1], path[2], {});
    co_return co_await read_file(context, request, asked, path[3]);
  }
  if (path.size() < 4) {
    if (const auto file = merged_file_of(path.back())) {
      const std::string_view label = path.size() == 3 ? std::string_view(path[1]) : std::string_view();
      const SourcesRequest asked = sources_request_of(environment, file->application, file->profiles, label);
      co_return co_await read_merged(context, request, asked, file->format);
    }
  }
  if (path.size() == 2 || (path.size() == 3 && has_merged_format(path[2]))) {
    co_return fail(Code::not_found,
                   fmt::format("{} has no profile. Use a path such as /shop/default or /shop-dev.yml", path.back()));
  }
  const std::string_view label = path.size() == 4 ? std::string_view(path[3]) : std::string_view();
  const SourcesRequest asked = sources_request_of(environment, path[1], path[2], label);
  co_return co_await read_environment(context, request, asked);
}

Task<http::Response> answer_client(service::Context& context, http::Request& request) {
  auto response = co_await read_path(context, request);
  if (!response) response = spring_error(context, response.error(), request);
  mark_stale(context, *response);
  co_return *std::move(response);
}

}  // namespace

void add_routes(http::Router& router, service::Context& context, const RoutePrefix& at) {
  for (const char* path : {"/{file}", "/{application}/{profiles}", "/{application}/{profiles}/{label}",
                           "/{application}/{profiles}/{label}/{file...}"})
    at.add(router, path, [&context](http::Request& request) { return answer_client(context, request); });
}

constexpr Protocol kProtocol{.name = "spring",
                             .add_routes = [](http::Router& router, service::Context& context, const ProtocolOptions&) {
                               add_routes(router, context);
                             }};

}  // namespace cc::api::spring
