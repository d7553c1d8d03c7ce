// Reads namespaces. A response is built once for the releases that it consists of, and kept as bytes.
#include <algorithm>
#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/lru_cache.h"
#include "base/system/memory_size.h"
#include "documents/keys/nested_keys.h"
#include "documents/keys/properties_text.h"
#include "server/api/apollo/authentication.h"
#include "server/api/apollo/namespace.h"
#include "server/api/apollo/request.h"
#include "server/api/apollo/routes.h"
#include "server/api/authentication.h"
#include "server/api/spring_responses.h"
#include "server/api/untrusted_content.h"
#include "server/service/cluster/read_consistency.h"
#include "server/service/configs/property_sources.h"
#include "server/service/response_work.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::api::apollo {
namespace {

constexpr std::size_t kMostAnswers = 32u << 20;  // bytes, for each I/O thread

// A client that is notified of a change and then receives the old content asks again only after minutes. apollo-client
// waits 5 s for a response.
constexpr std::chrono::seconds kLongestCatchUp{4};

enum class Form { configs, json, properties, raw };

struct Answer {
  Place place;
  Namespace name;
  Found published, found;  // the release for all instances, and the one for the requesting instance
  std::string release_key, body;
  bool with_shared = false;
  mutable Revision looked_up = 0;  // revision of the view when `published` was looked up
};
using AnswerPtr = std::shared_ptr<const Answer>;
// Key: path and data center; with gray releases also the releases of the instance. Only the newest response is kept.
using Answers = LruCache<AnswerPtr>;

std::string data_center_of(const http::Request& request) {
  return request.target.contains("dataCenter=") ? request.query("dataCenter").value_or("") : "";
}

std::string answer_key(const http::Request& request, std::string_view data_center) {
  std::string key(request.path());
  if (!data_center.empty()) key.append("?").append(data_center);
  return key;
}

// The key of the response for these releases. It starts with the key of the newest response.
std::string answer_key(std::string key, const Found& given) {
  for (const ReleasePtr* const release : {&given.own, &given.shared}) {
    key += '\n';
    if (*release) key.append((*release)->key_text).append((*release)->etag);
  }
  return key;
}

bool is_newest(const service::Context& context, const Answer& answer, bool with_shared) {
  if (answer.with_shared != with_shared) return false;
  if (answer.looked_up == context.view.revision()) return true;
  if (find_namespace(context, answer.place, answer.name, with_shared) != answer.published) return false;
  answer.looked_up = context.view.revision();
  return true;
}

http::Response answer_with(service::Context& context, const http::Request& request, Form form, AnswerPtr answer) {
  context.reads->add(answer->place.environment);
  if (form == Form::configs && request.target.contains("releaseKey=") &&
      request.query("releaseKey") == answer->release_key)
    return http::Response(304);
  http::Response response(200);
  mark_user_content(response, media_type(form == Form::properties ? Format::text : Format::json));
  const std::string_view body = answer->body;
  response.shared_body(std::move(answer), body);
  mark_stale(context, response);
  return response;
}

void note_readers(service::Context& context, const http::Request& request, const service::Session& session,
                  const Found& found, const InstanceIdentity& who) {
  for (const ReleasePtr& release : {found.own, found.shared}) {
    if (release) record_client(context, request, session, *release, "apollo", &who);
  }
}

// --- building a response ---

std::string json_text(std::string_view text) {
  return boost::json::serialize(boost::json::string_view(text));
}

std::string body_of(const http::Request& request, Form form, const Answer& answer, const FlatKeys& keys) {
  if (form == Form::properties) return properties_text(keys);
  std::string configurations = flat_json(keys);
  if (form == Form::json) return configurations;
  const std::string& cluster = answer.found.own ? answer.found.own->key.cluster : answer.place.clusters.front();
  return fmt::format(R"({{"appId":{},"cluster":{},"namespaceName":{},"configurations":{},"releaseKey":"{}"}})",
                     json_text(answer.place.application), json_text(cluster), json_text(request.captures.at(3)),
                     configurations, answer.release_key);
}

Task<Result<>> build_body(service::Context& context, const service::Call& call, const http::Request& request, Form form,
                          Answer& answer) {
  const Found& found = answer.found;
  if (answer.name.is_text) {
    const ReleasePtr text = service::with_values_for(*call.caller, found.own ? found.own : found.shared);
    co_return co_await service::run_response_work(context, call, text->content.size(), [&] {
      answer.body = body_of(request, form, answer, FlatKeys{{"content", text->content}});
    });
  }
  std::vector<service::FlatConfigPtr> configs;
  std::uint64_t bytes = 0;
  for (const ReleasePtr& found_one : {found.shared, found.own}) {
    const ReleasePtr release = service::with_values_for(*call.caller, found_one);
    if (!release) continue;
    CO_TRY(const service::FlatConfigPtr config, co_await context.flat.get(context, call, release));
    bytes += config->bytes;
    configs.push_back(config);
  }
  // After a publish, all requests that arrive while a worker builds the response build it again. So responses of
  // medium size stay on this thread, where the first request puts them into the cache for the others.
  co_return co_await service::run_response_work(context, call, bytes / 4, [&] {
    FlatKeys keys;
    for (const service::FlatConfigPtr& config : configs)
      merge(keys, config->documents, service::kNoProfile);
    answer.body = body_of(request, form, answer, keys);
  });
}

bool has_secrets(const Found& found) {
  const auto has = [](const ReleasePtr& release) { return release && (release->secret || release->with_values); };
  return has(found.own) || has(found.shared);
}

bool may_reveal_all(const identity::Caller& caller, const Found& found) {
  const auto may = [&](const ReleasePtr& release) { return !release || service::may_reveal(caller, release->key); };
  return may(found.own) && may(found.shared);
}

// --- a read ---

bool must_catch_up(const service::Context& context, const http::Request& request) {
  const KnownRevision known = known_revision(request);
  return known.revision > context.view.revision() || (known.was_told && !known.says_what);
}

// Captures: environment, application, cluster, namespace.
Task<Result<http::Response>> read(service::Context& context, Answers& answers, const http::Request& request, Form form,
                                  service::SessionPtr session) {
  const std::string &environment = request.captures.at(0), &application = request.captures.at(1);
  CO_TRY(service::Call call, call_of_client(context, request, session, environment, application));
  // Another node may have notified the client: it must not receive older content.
  if (must_catch_up(context, request)) {
    const Mono until = std::min<Mono>(call.deadline, context.clock.now() + kLongestCatchUp);
    static_cast<void>(co_await service::await_consistency(context, session, until, {.strong = true}));
    CO_TRY(call, call_of_client(context, request, session, environment, application));
  }

  const std::string data_center = data_center_of(request);
  auto answer = std::make_shared<Answer>();
  answer->place = place_of(environment, application, request.captures.at(2), data_center);
  answer->name = Namespace::parse(request.captures.at(3));
  answer->with_shared = reads_shared(context, *call.caller, environment);
  answer->looked_up = context.view.revision();
  answer->published = find_namespace(context, answer->place, answer->name, answer->with_shared);
  answer->found = given_of(answer->published, call.instance);
  const auto& [own, shared] = answer->found;
  if (!own && !shared) {
    co_return fail(Code::not_found,
                   fmt::format("No config {} in {}/{}, cluster {} or default", answer->name.configs.front(),
                               environment, application, answer->place.clusters.front()));
  }
  for (const ReleasePtr& release : {own, shared})
    CO_TRYV(service::reveal(context, call, release));
  note_readers(context, request, *call.session, answer->found, call.instance);
  if (form == Form::raw) {
    context.reads->add(environment);
    co_return raw_answer(service::with_values_for(*call.caller, own ? own : shared));
  }
  answer->release_key =
      release_key_of(service::with_values_for(*call.caller, own), service::with_values_for(*call.caller, shared));
  CO_TRYV(co_await build_body(context, call, request, form, *answer));
  // Callers who may see encrypted values get a different response.
  if (!has_secrets(answer->found) || may_reveal_all(*call.caller, answer->found)) {
    const std::string key = answer_key(request, data_center);
    const std::size_t size = sizeof(Answer) + answer->body.size();
    answers.put(key, answer, size);
    if (has_gray_releases(answer->published)) answers.put(answer_key(key, answer->found), answer, size);
  }
  co_return answer_with(context, request, form, std::move(answer));
}

Task<http::Response> read_and_answer(service::Context& context, Answers& answers, const http::Request& request,
                                     Form form, service::SessionPtr session) {
  auto response = co_await read(context, answers, request, form, std::move(session));
  if (!response) co_return spring_error(context, response.error(), request);
  co_return *std::move(response);
}

// Reads of secrets by people are audited, which the slow path does.
bool must_ask_for_secrets(const identity::Caller& caller, const Found& found) {
  return has_secrets(found) && (caller.kind != identity::Caller::Kind::access_key || !may_reveal_all(caller, found));
}

// The cached response, if the caller may read it and it is still up to date. `who`: the instance, used if there are
// gray releases.
AnswerPtr find_answer(service::Context& context, Answers& answers, const http::Request& request,
                      const service::SessionPtr& session, std::optional<InstanceIdentity>& who) {
  const std::string data_center = data_center_of(request);
  const AnswerPtr* kept =
      answers.find(data_center.empty() ? request.path() : std::string_view(answer_key(request, data_center)));
  if (kept == nullptr) return nullptr;
  AnswerPtr answer = *kept;
  const auto& caller = session->caller(context.directory, context.clock.wall());
  const auto& [environment, application, clusters] = (*kept)->place;
  if (!caller || !(*caller)->may(Permission::read, environment, application) ||
      !is_newest(context, *answer, reads_shared(context, **caller, environment)) || must_catch_up(context, request))
    return nullptr;
  if (has_gray_releases(answer->published)) {
    const Found given = given_of(answer->published, who.emplace(instance_of_client(request)));
    if (given != answer->found) {
      const AnswerPtr* own = answers.find(answer_key(answer_key(request, data_center), given));
      if (own == nullptr || (*own)->with_shared != answer->with_shared) return nullptr;
      answer = *own;
    }
  }
  return must_ask_for_secrets(**caller, answer->found) ? nullptr : answer;
}

Task<http::Response> answer_client(service::Context& context, Answers& answers, const http::Request& request,
                                   Form form) {
  auto session = session_of_client(context, request, request.captures.at(0), request.captures.at(1));
  if (!session) return ready(spring_error(context, session.error(), request));
  std::optional<InstanceIdentity> who;
  if (AnswerPtr answer = find_answer(context, answers, request, *session, who)) {
    if (!who) who = instance_of_client(request);
    note_readers(context, request, **session, answer->found, *who);
    return ready(answer_with(context, request, form, std::move(answer)));
  }
  return read_and_answer(context, answers, request, form, *std::move(session));
}

}  // namespace

void add_config_routes(http::Router& router, service::Context& context, const RoutePrefix& at) {
  const auto answers = std::make_shared<Answers>(cache_size(kMostAnswers));
  for (const auto& [path, form] :
       {std::pair("configs", Form::configs), std::pair("configfiles", Form::properties),
        std::pair("configfiles/json", Form::json), std::pair("configfiles/raw", Form::raw)}) {
    at.add(
        router, fmt::format("/{}/{{app}}/{{cluster}}/{{namespace...}}", path),
        [&context, answers, form](http::Request& request) { return answer_client(context, *answers, request, form); });
  }
}

}  // namespace cc::api::apollo
