#include "server/service/configs/configs.h"

#include <utility>

#include "base/text/text.h"
#include "contract/configs/configs.h"
#include "net/http/message/dictionary.h"
#include "server/api/native/body_check.h"
#include "server/api/native/configs/difference.h"
#include "server/api/native/errors.h"
#include "server/api/native/handler.h"
#include "server/api/native/long_poll.h"
#include "server/api/native/responses.h"
#include "server/api/native/routes.h"
#include "server/service/configs/history.h"
#include "server/service/gray/gray.h"
#include "server/service/secrets/seal_value.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::api::native {
namespace {

constexpr std::string_view kStart = "/v1/configs/";

// Only when the path is the key without escapes, and the request has no cookie: it may be the login of a user.
ReleasePtr find_for_fast_read(service::Context& context, const http::Request& request) {
  const std::string_view path = request.path();
  if (!path.starts_with(kStart) || path.contains('%') || !request.header("Cookie").empty()) return nullptr;
  return try_fast_read(context, request, path.substr(kStart.size()), request.header("Authorization"), kNativeProtocol);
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
  if (release && !release->deleted) record_client(context, request, call, *release, kNativeProtocol);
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
  CO_TRY(http::Response whole, read_newest(context, call, request));
  auto dictionary = dictionary_of(request);
  if (!dictionary) co_return whole;
  co_return co_await as_difference(context, call.owner(), call.instance, *std::move(dictionary),
                                   ready(std::move(whole)));
}

Task<Result<http::Response>> read_gray(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query_of_read(request, {"gray"}));
  CO_TRY(const ConfigKey key, key_of(request));
  const std::string name(request.query("gray").value_or(""));
  if (name.starts_with('@')) {
    CO_TRY(const service::Side side, service::Side::parse(name));
    CO_TRY(ReleasePtr content, co_await service::read_gray_content(context, call, key, side.revision));
    co_return content_answer(request, std::move(content));
  }
  CO_TRY(ReleasePtr release, service::read_gray_release(context, call, key, name, wanted_values(request)));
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
    if (!given) return fail(errors::WaitWithoutAfter{});
  }
  TRY(const service::ReadConsistency fresh, consistency_of(request));
  Waiting waiting{.session = std::move(call.session),
                  .instance = call.instance,
                  .interests = {},
                  .until = context.clock.now() + wait,
                  .fresh = fresh,
                  .may_wait = wait.count() != 0};
  waiting.interests.push_back({.text = key.to_string(), .prefix = false, .after = after});
  TRYV(service::authorize_watch(context, call, waiting.interests));
  return waiting;
}

Task<http::Response> poll_answer(service::Context& context, http::Request& request, service::Watch& watch) {
  auto changes = watch.changes();
  if (!changes.releases.empty()) {
    ReleasePtr& release = changes.releases.front();
    if (release->is_guarded() || release->with_values) {
      service::Call call = call_without_caller(context, request);
      call.caller = watch.caller();
      release = context.view.find(release->key_text, watch.instance());
      if (wants_sealed_values(request)) release = service::with_sealed_values(std::move(release));
      auto shown = service::show(context, call, std::move(release));
      if (!shown) co_return http::Response::error(shown.error(), request.request_id);
      release = *std::move(shown);
    }
    watch.instance_wait().note_delivery(release->key_text);
    co_return newest_answer(request, release->key_text, release);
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
  co_return response;
}

Task<http::Response> wait_for_config(service::Context& context, http::Request& request) {
  auto dictionary = dictionary_of(request);  // waiting frees the headers
  auto waiting = waiting_in_query(context, request);
  if (!dictionary || !waiting) return wait_or_stream(context, request, std::move(waiting), poll_answer);
  identity::Owner owner = waiting->session->owner();
  InstanceIdentity who = waiting->instance;
  return as_difference(context, std::move(owner), std::move(who), *std::move(dictionary),
                       wait_or_stream(context, request, std::move(waiting), poll_answer));
}

// --- changing ---

Task<Result<Reply<contract::Published>>> put_config(service::Context& context, const service::Call& call,
                                                    contract::ConfigToPublish config, http::Request& request) {
  CO_TRY(const auto expected, expected_of(request));
  if (config.from) {
    if (config.format || !request.body.empty()) co_return fail(errors::DraftPublishedWithContent{});
    CO_TRY(const service::Change change, co_await service::publish_draft(context, call,
                                                                         {.key = std::move(config.key),
                                                                          .secret = config.secret,
                                                                          .comment = std::move(config.comment),
                                                                          .expected = expected,
                                                                          .expected_draft = config.draft_revision,
                                                                          .force = config.force}));
    co_return published_reply(change);
  }
  CO_TRYV(check_document(request));
  CO_TRY(const service::Change change, co_await service::publish(context, call,
                                                                 {.key = std::move(config.key),
                                                                  .content = std::move(request.body),
                                                                  .format = config.format,
                                                                  .secret = config.secret,
                                                                  .comment = std::move(config.comment),
                                                                  .expected = expected,
                                                                  .force = config.force,
                                                                  .may_be_empty = config.may_be_empty}));
  co_return published_reply(change);
}

Task<Result<Reply<contract::Deleted>>> delete_config(service::Context& context, const service::Call& call,
                                                     contract::ConfigToDelete config, http::Request& request) {
  CO_TRY(const auto expected, expected_of(request));
  CO_TRY(const service::Change change,
         co_await service::delete_config(context, call, config.key, std::move(config.comment), expected));
  contract::Deleted deleted{.key = config.key.to_string(), .revision = change.revision, .emergency = change.emergency};
  if (!change.published.empty()) deleted.version = change.published.front().version;
  co_return Reply<contract::Deleted>{std::move(deleted), head_of_change(change)};
}

Result<contract::SealedValue> seal_one_value(service::Context& context, const service::Call& call,
                                             const contract::ValueToSeal& place, const http::Request& request) {
  TRYV(check_not_quoted(request));
  TRY(std::string sealed, service::seal_value(context, call, place.environment, place.application, request.body));
  return contract::SealedValue{std::move(sealed)};
}

Result<contract::UnsealedValue> unseal_one_value(service::Context& context, const service::Call& call,
                                                 const contract::ValueToUnseal& wanted) {
  TRY(std::string value, service::unseal_value(context, call, wanted.environment, wanted.application, wanted.sealed));
  return contract::UnsealedValue{std::move(value)};
}

// --- listing ---

contract::Config config_record(state::FoundConfig found) {
  ConfigKey key = ConfigKey::of(parts_of(found.key_text));
  return {.key = std::move(found.key_text),
          .environment = std::move(key.environment),
          .application = std::move(key.application),
          .cluster = std::move(key.cluster),
          .name = std::move(key.name),
          .format = found.format,
          .secret = found.secret,
          .version = found.version,
          .revision = found.revision,
          .size = found.size,
          .md5 = std::move(found.md5),
          .sha256 = std::move(found.sha256),
          .author = std::move(found.author),
          .comment = std::move(found.comment),
          .time = found.time,
          .matches = std::move(found.matches)};
}

Result<state::ConfigFilter::In> search_in(std::string_view word) {
  using In = state::ConfigFilter::In;
  if (word.empty()) return In::names;
  if (word == "content") return In::content;
  if (word == "keys") return In::keys;
  if (word == "all") return In::all;
  if (word == "passwords") return In::passwords;
  return fail(errors::SearchPlaceInvalid{.value = word});
}

Task<Result<Page<contract::Config>>> list_configs(service::Context& context, const service::Call& call,
                                                  contract::ConfigSearch search) {
  state::ConfigFilter filter = filter_of(std::move(search.where));
  filter.text = std::move(search.text);
  CO_TRY(filter.in, search_in(search.in));
  CO_TRY(auto found, co_await service::list_configs(context, call, std::move(filter), std::move(search.page)));
  Page<contract::Config> page{
      .items = {}, .next = std::move(found.next), .remaining = found.remaining, .skips_secrets = found.skips_secrets};
  page.items.reserve(found.items.size());
  for (state::FoundConfig& config : found.items)
    page.items.push_back(config_record(std::move(config)));
  co_return page;
}

}  // namespace

void add_config_routes(Routes& routes) {
  service::Context& context = routes.context();
  routes.serve_by_hand(
      contract::kReadConfig,
      [&context, by_version = authenticated(context, read_version), by_gray = authenticated(context, read_gray),
       as_asked = authenticated(context, read_as_asked)](http::Request& request) -> Task<http::Response> {
        const bool events = wants_events(request);
        if (!events && !request.target.contains('?') && request.header(http::kAvailableDictionary).empty())
          return ready(read_now(context, request));
        if (const auto known = only_query_of_read(request, {"version", "after", "wait", "gray"}); !known) {
          return ready(http::Response::error(known.error(), request.request_id));
        }
        if (request.query("gray")) return by_gray(request);
        if (request.query("version")) {
          if (!events && !request.query("after") && !request.query("wait")) return by_version(request);
          return ready(http::Response::error(errors::VersionWithWaiting{}, request.request_id));
        }
        if (events || request.query("after") || request.query("wait")) return wait_for_config(context, request);
        return as_asked(request);
      },
      http::Cost::bounded);
  routes.describe(contract::kReadConfigHead);
  routes.serve(contract::kPublishConfig, put_config, {.cost = http::Cost::bounded});
  routes.serve(contract::kDeleteConfig, delete_config, {.cost = http::Cost::bounded});
  routes.serve(contract::kListConfigs, list_configs);
  routes.serve(contract::kSealValue, seal_one_value, {.at_voter = true});
  routes.serve(contract::kUnsealValue, unseal_one_value);
}

}  // namespace cc::api::native
