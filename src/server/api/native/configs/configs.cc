#include "server/service/configs/configs.h"

#include <utility>

#include <fmt/format.h>

#include "base/text/text.h"
#include "model/quote.h"
#include "server/api/native/body_check.h"
#include "server/api/native/handler.h"
#include "server/api/native/long_poll.h"
#include "server/api/native/responses.h"
#include "server/api/native/routes.h"
#include "server/service/gray/gray.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::api::native {
namespace {

constexpr std::string_view kPattern = "/v1/configs/{env}/{app}/{cluster}/{name...}";
constexpr std::string_view kStart = "/v1/configs/";
constexpr std::string_view kProtocol = "config-center";

// Only when the path is the key without escapes, and the request has no cookie: it may be the login of a user.
ReleasePtr find_for_fast_read(service::Context& context, const http::Request& request) {
  const std::string_view path = request.path();
  if (!path.starts_with(kStart) || path.contains('%') || !request.header("Cookie").empty()) return nullptr;
  return try_fast_read(context, request, path.substr(kStart.size()), request.header("Authorization"), kProtocol);
}

service::Values wanted_values(const http::Request& request) {
  return wants_sealed_values(request) ? service::Values::sealed : service::Values::shown;
}

http::Response newest_answer(const http::Request& request, std::string_view key, ReleasePtr release) {
  if (!release || release->deleted) return no_content_answer(request, key, release);
  return content_answer(request, std::move(release));
}

Result<http::Response> read_newest(service::Context& context, const service::Call& call, const http::Request& request) {
  TRY(const ConfigKey key, key_of(request));
  TRY(ReleasePtr release, service::read_config(context, call, key, wanted_values(request)));
  if (release && !release->deleted) record_client(context, request, *call.session, *release, kProtocol, &call.instance);
  return newest_answer(request, key.to_string(), std::move(release));
}

http::Response read_now(service::Context& context, const http::Request& request) {
  http::Response response;
  if (ReleasePtr release = find_for_fast_read(context, request)) {
    response = content_answer(request, std::move(release));
  } else {
    const auto call = call_of(context, request);
    auto answer = call ? read_newest(context, *call, request) : fail(call.error());
    response = answer ? *std::move(answer) : http::Response::error(answer.error(), request.request_id);
  }
  mark_stale(context, response);
  return response;
}

Task<Result<http::Response>> read_as_asked(service::Context& context, service::Call call, http::Request& request) {
  co_return read_newest(context, call, request);
}

Task<Result<http::Response>> read_gray(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query_of_read(request, {"gray"}));
  CO_TRY(const ConfigKey key, key_of(request));
  CO_TRY(ReleasePtr release,
         service::read_gray_release(context, call, key, request.query("gray").value_or(""), wanted_values(request)));
  co_return newest_answer(request, key.to_string(), std::move(release));
}

Task<Result<http::Response>> read_version(service::Context& context, service::Call call, http::Request& request) {
  CO_TRY(const ConfigKey key, key_of(request));
  CO_TRY(const Version version, parse_uint(request.query("version").value_or(""), "version"));
  CO_TRY(auto release, co_await service::read_release(context, call, key, version));
  http::Response response = content_answer(request, std::move(release.value));
  mark_source(release.source, response);
  co_return response;
}

// --- waiting ---

Result<Waiting> waiting_in_query(service::Context& context, const http::Request& request) {
  TRY(service::Call call, call_of(context, request));
  TRY(const ConfigKey key, key_of(request));
  TRY(Revision after, last_event_of(request));
  const auto given = request.query("after");
  if (given) {
    TRY(after, parse_uint(*given, "after"));
  }
  std::chrono::milliseconds wait{0};
  if (const auto text = request.query("wait")) {
    TRY(wait, parse_wait(*text));
    if (!given) return fail(Code::invalid_argument, "wait needs after: the revision that you have, or 0");
  }
  TRY(const service::ReadConsistency fresh, consistency_of(request));
  Waiting waiting{.session = std::move(call.session),
                  .instance = call.instance,
                  .interests = {},
                  .until = context.clock.now() + wait,
                  .fresh = fresh};
  waiting.interests.push_back({.text = key.to_string(), .prefix = false, .after = after});
  TRYV(service::authorise_watch(context, call, waiting.interests));
  const ReleasePtr release = context.view.find(key.to_string(), call.instance);
  if (release && !release->deleted && release->revision <= after)
    record_client(context, request, *waiting.session, *release, kProtocol, &call.instance);
  return waiting;
}

http::Response poll_answer(const service::Context& context, const http::Request& request, service::Watch& watch) {
  auto changes = watch.changes();
  if (!changes.releases.empty()) {
    ReleasePtr& release = changes.releases.front();
    if (release->shows_values && wants_sealed_values(request)) {
      release = context.view.find(release->key_text, watch.instance());
    } else if ((release->secret || release->shows_values) && !release->deleted && !service::is_masked(*release)) {
      service::Call call = call_without_caller(context, request);
      call.caller = watch.caller();
      service::record_reveal(context, call, release->key_text);
    }
    return newest_answer(request, release->key_text, release);
  }
  http::Response response(304);
  response.header("X-Config-Revision", std::to_string(changes.revision));
  // A client that waits for a mistyped name must get the error.
  const auto key = key_of(request);
  const ReleasePtr published = key ? context.view.find(key->to_string()) : nullptr;
  if (!published) {
    response.header("X-Config-Missing", "true");
  } else if (published->deleted) {
    response.header("X-Config-Deleted", "true");
  }
  return response;
}

// --- changing ---

Task<Result<http::Response>> put_config(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query(request, {"comment", "format", "secret", "from", "draft_revision", "empty", "force", "dry_run"}));
  CO_TRYV(read_dry_run(request, call));
  CO_TRY(ConfigKey key, key_of(request));
  CO_TRY(const auto expected, expected_of(request));
  std::string comment = request.query("comment").value_or("");
  std::optional<Format> format;
  if (const auto given = request.query("format")) {
    CO_TRY(format, parse_format(*given));
  }
  CO_TRY(const auto secret, flag_of(request, "secret"));
  CO_TRY(const auto force, flag_of(request, "force"));
  const auto draft_revision = request.query("draft_revision");
  if (const auto from = request.query("from")) {
    if (*from != "draft") co_return fail(Code::invalid_argument, "from can only be draft");
    if (format || !request.body.empty()) {
      co_return fail(Code::invalid_argument, "with from=draft, content and format are the draft's: send neither");
    }
    std::optional<service::Expected> expected_draft;
    if (draft_revision) {
      CO_TRY(expected_draft, parse_uint(*draft_revision, "draft_revision"));
    }
    CO_TRY(const service::Change change, co_await service::publish_draft(context, call,
                                                                         {.key = std::move(key),
                                                                          .secret = secret,
                                                                          .comment = std::move(comment),
                                                                          .expected = expected,
                                                                          .expected_draft = expected_draft,
                                                                          .force = force.value_or(false)}));
    co_return published_answer(change);
  }
  if (draft_revision) co_return fail(Code::invalid_argument, "draft_revision requires from=draft");
  CO_TRYV(check_document(request));
  CO_TRY(const auto empty, flag_of(request, "empty"));
  CO_TRY(const service::Change change, co_await service::publish(context, call,
                                                                 {.key = std::move(key),
                                                                  .content = std::move(request.body),
                                                                  .format = format,
                                                                  .secret = secret,
                                                                  .comment = std::move(comment),
                                                                  .expected = expected,
                                                                  .force = force.value_or(false),
                                                                  .may_be_empty = empty.value_or(false)}));
  co_return published_answer(change);
}

Task<Result<http::Response>> delete_config(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query(request, {"comment", "dry_run"}));
  CO_TRYV(read_dry_run(request, call));
  CO_TRY(const ConfigKey key, key_of(request));
  CO_TRY(const auto expected, expected_of(request));
  CO_TRY(const service::Change change,
         co_await service::delete_config(context, call, key, request.query("comment").value_or(""), expected));
  if (change.dry_run) co_return http::Response(204);
  json::object body{{"key", key.to_string()}, {"revision", change.revision}};
  if (!change.published.empty()) body["version"] = change.published.front().version;
  mark_emergency(body, change);
  http::Response response = json_response(200, body);
  mark_repeated(response, change.repeated);
  co_return response;
}

// --- listing ---

json::object match_json(const TextMatch& match) {
  json::object out{{"line", match.line}};
  if (!match.text.empty()) out["text"] = match.text;
  if (!match.key.empty()) out["key"] = match.key;
  return out;
}

json::object config_json(const state::FoundConfig& info) {
  const KeyParts parts = parts_of(info.key_text);
  json::object out{{"key", info.key_text},
                   {"environment", parts.environment},
                   {"application", parts.application},
                   {"cluster", parts.cluster},
                   {"name", parts.name},
                   {"format", to_string(info.format)},
                   {"secret", info.secret},
                   {"version", info.version},
                   {"revision", info.revision},
                   {"size", info.size},
                   {"md5", info.md5},
                   {"sha256", info.sha256},
                   {"author", info.author},
                   {"comment", info.comment},
                   {"time", format_time(info.time)}};
  if (info.matches.empty()) return out;
  json::array matches;
  for (const TextMatch& match : info.matches)
    matches.push_back(match_json(match));
  out["matches"] = std::move(matches);
  return out;
}

Result<state::ConfigFilter::In> search_in(const http::Request& request) {
  using In = state::ConfigFilter::In;
  const auto in = request.query("in");
  if (!in || in->empty()) return In::names;
  if (*in == "content") return In::content;
  if (*in == "keys") return In::keys;
  if (*in == "all") return In::all;
  return fail(Code::invalid_argument, fmt::format("in is {}: give content, keys or all", quote(*in)));
}

Task<Result<http::Response>> list_configs(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(
      only_query_of_read(request, {"environment", "application", "cluster", "prefix", "q", "in", "limit", "cursor"}));
  CO_TRY(const PageRequest page, page_of(request));
  CO_TRY(const auto in, search_in(request));
  state::ConfigFilter filter{.environment = request.query("environment").value_or(""),
                             .application = request.query("application").value_or(""),
                             .cluster = request.query("cluster").value_or(""),
                             .prefix = request.query("prefix").value_or(""),
                             .text = request.query("q").value_or(""),
                             .in = in};
  CO_TRY(const auto found, co_await service::list_configs(context, call, std::move(filter), page));
  co_return json_response(200, page_json(found, config_json));
}

}  // namespace

void add_config_routes(Routes& routes) {
  http::Router& router = routes.router();
  service::Context& context = routes.context();
  router.add(
      http::Method::get, std::string(kPattern),
      [&context, by_version = authenticated(context, read_version), by_gray = authenticated(context, read_gray),
       as_asked = authenticated(context, read_as_asked)](http::Request& request) -> Task<http::Response> {
        const bool events = wants_events(request);
        if (!events && !request.target.contains('?')) return ready(read_now(context, request));
        if (const auto known = only_query_of_read(request, {"version", "after", "wait", "gray"}); !known) {
          return ready(http::Response::error(known.error(), request.request_id));
        }
        if (request.query("gray")) return by_gray(request);
        if (request.query("version")) {
          if (!events && !request.query("after") && !request.query("wait")) return by_version(request);
          return ready(http::Response::error(
              {.code = Code::invalid_argument, .message = "version excludes after, wait and events"},
              request.request_id));
        }
        if (events || request.query("after") || request.query("wait")) {
          return wait_or_stream(context, request, waiting_in_query(context, request), poll_answer);
        }
        return as_asked(request);
      },
      http::Cost::bounded);
  router.add(http::Method::put, std::string(kPattern), authenticated(context, put_config), http::Cost::bounded);
  router.add(http::Method::delete_, std::string(kPattern), authenticated(context, delete_config), http::Cost::bounded);
  router.add(http::Method::get, "/v1/configs", authenticated(context, list_configs));
}

}  // namespace cc::api::native
