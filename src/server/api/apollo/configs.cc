// Reads namespaces.
#include <algorithm>
#include <array>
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
#include "server/api/shared_response.h"
#include "server/api/spring_responses.h"
#include "server/api/untrusted_content.h"
#include "server/service/cluster/read_consistency.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::api::apollo {
namespace {

enum class Form { configs, incremental, json, properties, raw };

// Whether the keys are in an object that also has the release key.
bool has_release_key(Form form) {
  return form == Form::configs || form == Form::incremental;
}

// The namespace that a path names.
struct Selected {
  Place place;
  Namespace name;
  Found published;
  std::string release_key;  // of `published`
};
using Selections = service::SelectionCache<Selected>;

Selections::Ptr select_namespace(const service::Context& context, Selections& selections, const service::Call& call,
                                 const http::Request& request, const std::string& application) {
  const std::string& environment = request.captures.at(0);
  const std::string data_center =
      request.target.contains("dataCenter=") ? request.query("dataCenter").value_or("") : "";
  const bool with_shared = reads_shared(context, *call.caller, environment);
  const auto changes_of = [&](std::string_view of) {
    return context.view.changes_below(fmt::format(FMT_COMPILE("{}/{}/"), environment, of));
  };
  const std::uint64_t changes =
      changes_of(application) + (with_shared ? changes_of(context.directory->policy().shared_application) : 0);
  const std::string name = fmt::format(FMT_COMPILE("{}{}?{}"), int{with_shared}, request.path(), data_center);
  if (Selections::Ptr known = selections.find(name, changes); known && known->place.application == application)
    return known;

  auto selected = std::make_shared<Selected>();
  selected->place = place_of(environment, application, request.captures.at(2), data_center);
  selected->name = Namespace::parse(request.captures.at(3));
  selected->published = find_namespace(context, selected->place, selected->name, with_shared);
  const auto& [own, shared] = selected->published;
  selected->release_key = release_key_of(own, shared);
  std::size_t bytes = sizeof(Selected) + (1 + selected->name.configs.size()) * name.size();
  for (const ReleasePtr& release : {own, shared})
    bytes += release ? sizeof(Release) + release->content.size() : 0;
  selections.put(name, changes, selected, bytes, call.owner());
  return selected;
}

// Clients that are not written in Java may send their address only when they read.
void note_readers(service::Context& context, const http::Request& request, const service::Call& call,
                  const Found& found) {
  for (const ReleasePtr* const release : {&found.own, &found.shared}) {
    if (!*release || !service::is_read_due(context, service::reader_of(call), service::hash_of_instance(call.instance),
                                           (*release)->key_text, (*release)->revision, context.clock.wall()))
      continue;
    service::Requester requester = requester_of(request, *call.caller, kProtocol.name, call.instance);
    requester.waits_without_address = !is_java_client(request);
    service::note_read(context, requester, **release, request.query("releaseKey").value_or("").empty());
  }
}

// --- building a response ---

std::string json_text(std::string_view text) {
  return boost::json::serialize(boost::json::string_view(text));
}

// All that a body is made from.
struct BodyParts {
  Form form;
  std::string_view application, cluster, name;  // as the body names them
  bool is_text;
  Found given;  // as the caller sees them
  std::string_view release_key;
};

service::AnswerKey answer_key_of(const BodyParts& parts) {
  service::AnswerKey key(parts.form == Form::configs       ? "apollo configs"
                         : parts.form == Form::incremental ? "apollo incremental"
                         : parts.form == Form::json        ? "apollo json"
                                                           : "apollo properties");
  if (has_release_key(parts.form)) key.add(parts.application).add(parts.cluster).add(parts.name);
  key.add(parts.is_text ? "text" : "").add_source(parts.given.own.get()).add_source(parts.given.shared.get());
  return key;
}

// The shared one first; none for a text.
Task<Result<std::vector<service::FlatConfigPtr>>> parsed_configs(service::Context& context, const service::Call& call,
                                                                 const BodyParts& parts) {
  std::vector<service::FlatConfigPtr> configs;
  if (parts.is_text) co_return configs;
  for (const ReleasePtr& release : in_merge_order(parts.given)) {
    CO_TRY(service::FlatConfigPtr config, co_await context.flat.get(context, call, release));
    configs.push_back(std::move(config));
  }
  co_return configs;
}

std::string namespace_members(const BodyParts& parts) {
  return fmt::format(R"("appId":{},"cluster":{},"namespaceName":{})", json_text(parts.application),
                     json_text(parts.cluster), json_text(parts.name));
}

std::string body_of(const service::Call& call, const BodyParts& parts,
                    const std::vector<service::FlatConfigPtr>& configs) {
  FlatKeys keys = merged_items(configs);
  if (parts.is_text)
    keys.push_back({"content", service::open_content(call, parts.given.own ? *parts.given.own : *parts.given.shared)});
  if (parts.form == Form::properties) return properties_text(keys);
  std::string configurations = flat_json(keys);
  if (parts.form == Form::json) return configurations;
  return fmt::format(R"({{{},"configurations":{},"releaseKey":"{}"}})", namespace_members(parts), configurations,
                     parts.release_key);
}

// --- a read ---

bool must_catch_up(const service::Context& context, const http::Request& request) {
  return known_revision(request) > context.view.revision();
}

// Captures: environment, application, cluster, namespace.
Task<Result<http::Response>> read(service::Context& context, Selections& selections, http::Request& request,
                                  Form form) {
  const std::string &environment = request.captures.at(0), &app_id = request.captures.at(1);
  if (request.captures.at(3).ends_with('/')) request.captures.at(3).pop_back();
  const std::string respelled = respelled_application(context, environment, app_id);
  const std::string& meant = respelled.empty() ? app_id : respelled;
  auto opened = session_of_client(context, request, environment, meant);
  if (!opened) opened = co_await search_session_of_client(context, request, environment, meant);
  CO_TRY(const service::SessionPtr session, *std::move(opened));
  const std::string& application =
      respelled.empty() || !reads_application(context, session, environment, meant) ? app_id : meant;
  CO_TRY(service::Call call, call_of_client(context, request, session, environment, application));
  // A client that was notified at another site and then receives the old content asks again only after minutes.
  if (must_catch_up(context, request)) {
    static_cast<void>(co_await service::await_revision_of_client(context, session, known_revision(request)));
    CO_TRY(call, call_of_client(context, request, session, environment, application));
  }

  const Selections::Ptr selected = select_namespace(context, selections, call, request, application);
  if (!service::is_all_settled(context))
    co_await service::await_settled_applications(context, environment, {&application, 1});
  const Found found = given_of(selected->published, call.instance);
  if (!found) {
    co_return fail(Code::not_found,
                   fmt::format("No config {} in {}/{}, cluster {} or default", selected->name.configs.front(),
                               environment, application, selected->place.clusters.front()));
  }
  Found given;
  CO_TRY(given.own, service::reveal(context, call, found.own));
  CO_TRY(given.shared, service::reveal(context, call, found.shared));
  note_readers(context, request, call, found);
  context.reads->add(environment);
  if (form == Form::raw && !selected->name.is_text) form = Form::properties;
  if (form == Form::raw) co_return raw_answer(given.own ? given.own : given.shared);
  const std::string release_key = form == Form::incremental      ? incremental_release_key(given)
                                  : given == selected->published ? selected->release_key
                                                                 : release_key_of(given.own, given.shared);
  if (has_release_key(form) && request.target.contains("releaseKey=") && request.query("releaseKey") == release_key)
    co_return http::Response(304);

  const BodyParts parts{.form = form,
                        .application = app_id,
                        .cluster = found.own ? found.own->key.cluster : request.captures.at(2),
                        .name = request.captures.at(3),
                        .is_text = selected->name.is_text,
                        .given = std::move(given),
                        .release_key = release_key};
  http::Response response(200);
  mark_user_content(response, media_type(form == Form::properties ? Format::text : Format::json));
  if (form == Form::incremental && !parts.is_text) {
    const std::string known = request.query("releaseKey").value_or("");
    const std::string members = fmt::format(R"({},"releaseKey":"{}")", namespace_members(parts), release_key);
    std::optional<SharedBody> changes = co_await incremental_body(
        context, parts.given, {.owner = call.owner(), .who = call.instance, .release_key = known, .members = members});
    if (changes) co_return co_await shared_response(context, request, std::move(response), *std::move(changes));
  }
  service::AnswerKey key = answer_key_of(parts);
  if (try_shared_body(context, request, key, response)) co_return response;
  CO_TRY(const auto configs, co_await parsed_configs(context, call, parts));
  std::uint64_t work = 0;
  for (const ReleasePtr& release : {found.own, found.shared})
    work += release ? release->content.size() : 0;
  for (const service::FlatConfigPtr& config : configs)
    work = std::max<std::uint64_t>(work, config->bytes / 2);
  co_return co_await shared_response(context, request, std::move(response),
                                     {.key = std::move(key), .maker = call.owner(), .work = work, .make = [&] {
                                        return body_of(call, parts, configs);
                                      }});
}

Task<http::Response> answer_client(service::Context& context, Selections& selections, http::Request& request,
                                   Form form) {
  auto response = co_await read(context, selections, request, form);
  if (!response) response = spring_error(context, response.error(), request);
  mark_stale(context, *response);
  co_return *std::move(response);
}

}  // namespace

void add_config_routes(http::Router& router, service::Context& context, const RoutePrefix& at) {
  const auto selections = std::make_shared<Selections>();
  for (const auto& [path, form] :
       {std::pair("configs", Form::configs), std::pair("incremental/configs", Form::incremental),
        std::pair("configfiles", Form::properties), std::pair("configfiles/json", Form::json),
        std::pair("configfiles/raw", Form::raw)}) {
    at.add(router, fmt::format("/{}/{{app}}/{{cluster}}/{{namespace...}}", path),
           [&context, selections, form](http::Request& request) {
             return answer_client(context, *selections, request, form);
           });
  }
}

}  // namespace cc::api::apollo
