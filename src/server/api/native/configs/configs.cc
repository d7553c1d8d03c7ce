#include "server/service/configs/configs.h"

#include <utility>

#include "base/text/text.h"
#include "contract/configs/configs.h"
#include "net/http/message/dictionary.h"
#include "server/api/native/body_check.h"
#include "server/api/native/configs/delta.h"
#include "server/api/native/errors.h"
#include "server/api/native/handler.h"
#include "server/api/native/long_poll.h"
#include "server/api/native/responses.h"
#include "server/api/native/routes.h"
#include "server/service/history/history.h"
#include "server/service/secrets/secret_visibility.h"
#include "server/service/secrets/value_encryption.h"

namespace cc::api::native {
namespace {

constexpr std::string_view kConfigsPathPrefix = "/v1/configs/";

// Applies only if the path is the address without escapes, and there is no cookie, which could be a user's login.
ReleasePtr find_for_fast_read(service::ServiceContext& services, const http::Request& request) {
  const std::string_view path = request.path();
  if (!path.starts_with(kConfigsPathPrefix) || path.contains('%') || !request.header("Cookie").empty()) return nullptr;
  return try_fast_read(services, request, path.substr(kConfigsPathPrefix.size()), request.header("Authorization"),
                       kNativeProtocolName);
}

http::Response latest_response(const http::Request& request, std::string_view address, ReleasePtr release) {
  if (!release || release->deleted) return config_not_found_response(request, address, release);
  return content_response(request, std::move(release));
}

Result<http::Response> read_latest(service::ServiceContext& services, const service::RequestContext& ctx,
                                   const http::Request& request) {
  TRY(const ConfigAddress address, parse_config_address(request));
  TRY(ReleasePtr release, service::read_config(services, ctx, address, identify_recipient(request, ctx.instance)));
  if (release && !release->deleted) record_instance_read(services, request, ctx, *release, kNativeProtocolName);
  return latest_response(request, address.to_string(), std::move(release));
}

http::Response read_now(service::ServiceContext& services, const http::Request& request) {
  if (ReleasePtr release = find_for_fast_read(services, request))
    return finish_read(services, request, content_response(request, std::move(release)));
  const auto ctx = authenticate(services, request);
  return finish_read(services, request, ctx ? read_latest(services, *ctx, request) : fail(ctx.error()));
}

Task<Result<http::Response>> read_with_options(service::ServiceContext& services, service::RequestContext ctx,
                                               http::Request& request) {
  CO_TRY(http::Response full_response, read_latest(services, ctx, request));
  auto dictionary = parse_dictionary_headers(request);
  if (!dictionary) co_return full_response;
  co_return co_await try_encode_as_delta(services, ctx.quota_owner(), ctx.instance, *std::move(dictionary),
                                         make_ready_task(std::move(full_response)));
}

Task<Result<http::Response>> read_by_change(service::ServiceContext& services, service::RequestContext ctx,
                                            http::Request& request) {
  CO_TRYV(validate_read_query_parameters(request, {"change"}));
  CO_TRY(const ConfigAddress address, parse_config_address(request));
  CO_TRY(const ChangeNumber change, parse_uint(request.query_param("change").value_or(""), "change"));
  const service::Recipient recipient = identify_recipient(request, ctx.instance);
  ReleasePtr release;
  if (change == 0) {
    ctx.instance = {};
    CO_TRY(release, service::read_config(services, ctx, address, recipient));
  } else {
    CO_TRY(release, co_await service::read_edit_content(services, ctx, address, change, recipient));
  }
  co_return latest_response(request, address.to_string(), std::move(release));
}

Task<Result<http::Response>> read_by_release_number(service::ServiceContext& services, service::RequestContext ctx,
                                                    http::Request& request) {
  CO_TRY(const ConfigAddress address, parse_config_address(request));
  CO_TRY(const ReleaseNumber release_number, parse_uint(request.query_param("release").value_or(""), "release"));
  CO_TRY(auto release, co_await service::read_release(services, ctx, address, release_number,
                                                      identify_recipient(request, ctx.instance)));
  http::Response response = content_response(request, std::move(release.value));
  set_result_source_header(release.source, response);
  co_return response;
}

// --- waiting ---

Result<WatchParams> parse_watch_query(service::ServiceContext& services, const http::Request& request) {
  TRY(service::RequestContext ctx, authenticate(services, request));
  TRY(const ConfigAddress address, parse_config_address(request));
  TRY(Revision after, parse_last_event_id(request));
  const auto after_text = request.query_param("after");
  if (after_text) {
    TRY(after, parse_uint(*after_text, "after"));
  }
  std::chrono::milliseconds wait{0};
  if (const auto text = request.query_param("wait")) {
    TRY(wait, parse_wait_duration(*text));
    if (!after_text) return fail(errors::WaitWithoutAfter{});
  }
  TRY(const service::ReadConsistency consistency, parse_consistency(request));
  WatchParams watch_params{.session = std::move(ctx.session),
                           .instance = ctx.instance,
                           .deadline = services.clock.now() + wait,
                           .consistency = consistency,
                           .is_long_poll = wait.count() != 0};
  watch_params.watch_keys.push_back({.address = address.to_string(), .is_prefix = false, .after_revision = after});
  TRYV(service::authorize_watch(services, ctx, watch_params.watch_keys));
  return watch_params;
}

Task<http::Response> build_poll_response(service::ServiceContext& services, http::Request& request,
                                         service::Watch& watch) {
  auto changes = watch.collect_changes();
  if (!changes.releases.empty()) {
    ReleasePtr& release = changes.releases.front();
    if (!service::is_same_for_all_recipients(*release)) {
      service::RequestContext ctx = make_unauthenticated_context(services, request);
      ctx.caller = watch.caller();
      release = services.view.find(release->address_text, watch.instance());
      auto visible =
          service::reveal_release(services, ctx, std::move(release), identify_recipient(request, watch.instance()));
      if (!visible) co_return http::Response::error(visible.error(), request.request_id);
      release = *std::move(visible);
    }
    watch.wait_guard().record_delivery(release->address_text);
    co_return latest_response(request, release->address_text, release);
  }
  http::Response response(304);
  response.add_header("X-Config-Revision", std::to_string(changes.resume_revision));
  // A client that waits for a mistyped name must get the error.
  const auto address = parse_config_address(request);
  const ReleasePtr served = address ? services.view.find(address->to_string(), watch.instance()) : nullptr;
  if (!served) {
    response.add_header("X-Config-Missing", "true");
  } else if (served->deleted) {
    response.add_header("X-Config-Deleted", "true");
  }
  co_return response;
}

Task<http::Response> wait_for_config(service::ServiceContext& services, http::Request& request) {
  auto dictionary = parse_dictionary_headers(request);  // waiting frees the headers
  auto watch_params = parse_watch_query(services, request);
  if (!dictionary || !watch_params) return serve_watch(services, request, std::move(watch_params), build_poll_response);
  identity::QuotaOwner owner = watch_params->session->quota_owner();
  InstanceIdentity instance = watch_params->instance;
  return try_encode_as_delta(services, std::move(owner), std::move(instance), *std::move(dictionary),
                             serve_watch(services, request, std::move(watch_params), build_poll_response));
}

// --- changing ---

Task<Result<Reply<contract::PublishResponse>>> put_config(service::ServiceContext& services,
                                                          const service::RequestContext& ctx,
                                                          contract::PublishConfigRequest config,
                                                          http::Request& request) {
  CO_TRY(const auto expected, parse_precondition(request));
  service::ProposedEdit edit{.address = std::move(config.address),
                             .base_release = config.base_release,
                             .expected_revision = expected,
                             .secret = config.secret};
  if (config.content_source) {
    if (config.format || config.base_release || !request.body.empty())
      co_return fail(errors::DraftPublishedWithContent{});
    edit.source = service::FromDraft{config.draft_revision};
  } else {
    CO_TRY(std::string content, take_document_body(request));
    edit.source = service::NewContent{std::move(content), config.format, config.allow_empty};
  }
  CO_TRY(const service::PublishResult change,
         co_await service::publish_config(services, ctx, std::move(edit),
                                          {.comment = std::move(config.comment), .force = config.force}));
  co_return make_publish_reply(change);
}

Task<Result<Reply<contract::DeleteConfigResponse>>> delete_config(service::ServiceContext& services,
                                                                  const service::RequestContext& ctx,
                                                                  contract::DeleteConfigRequest config,
                                                                  http::Request& request) {
  CO_TRY(const auto expected, parse_precondition(request));
  CO_TRY(const service::PublishResult change,
         co_await service::delete_config(services, ctx, config.address, std::move(config.comment), expected));
  contract::DeleteConfigResponse deleted{
      .address = config.address.to_string(), .revision = change.revision, .emergency = change.is_emergency};
  deleted.changes = change.changes;
  for (const service::PublishedConfig& item : change.published) {
    if (item.release_number != 0) deleted.release_number = item.release_number;
    deleted.change = item.change;
    deleted.steps_skipped = item.steps_skipped;
    deleted.warnings = contract::to_warnings(item.warnings);
  }
  co_return Reply<contract::DeleteConfigResponse>{std::move(deleted), make_publish_reply_metadata(change)};
}

Result<contract::EncryptValueResponse> handle_encrypt_value(service::ServiceContext& services,
                                                            const service::RequestContext& ctx,
                                                            const contract::EncryptValueRequest& scope,
                                                            const http::Request& request) {
  TRYV(reject_json_string_body(request));
  TRY(std::string encrypted, service::encrypt_value(services, ctx, scope.environment, scope.application, request.body));
  return contract::EncryptValueResponse{std::move(encrypted)};
}

Result<contract::DecryptValueResponse> handle_decrypt_value(service::ServiceContext& services,
                                                            const service::RequestContext& ctx,
                                                            const contract::DecryptValueRequest& params) {
  TRY(std::string value,
      service::decrypt_value(services, ctx, params.environment, params.application, params.ciphertext));
  return contract::DecryptValueResponse{std::move(value)};
}

// --- listing ---

contract::ConfigInfo to_config_record(state::ConfigSearchResult found) {
  ConfigAddress address = ConfigAddress::from_parts(split_config_address(found.address_text));
  return {.address = std::move(found.address_text),
          .environment = std::move(address.environment),
          .application = std::move(address.application),
          .cluster = std::move(address.cluster),
          .name = std::move(address.name),
          .format = found.format,
          .secret = found.is_secret,
          .release_number = found.number,
          .revision = found.revision,
          .size = found.size_bytes,
          .md5 = std::move(found.md5),
          .sha256 = std::move(found.sha256),
          .author = std::move(found.author),
          .comment = std::move(found.comment),
          .time = found.published_at,
          .matches = std::move(found.matches)};
}

Result<state::ConfigFilter::SearchTarget> parse_search_target(std::string_view word) {
  using In = state::ConfigFilter::SearchTarget;
  if (word.empty()) return In::names;
  if (word == "content") return In::content;
  if (word == "keys") return In::keys;
  if (word == "all") return In::all;
  if (word == "passwords") return In::plaintext_passwords;
  return fail(errors::SearchTargetInvalid{.value = word});
}

Task<Result<Page<contract::ConfigInfo>>> list_configs(service::ServiceContext& services,
                                                      const service::RequestContext& ctx,
                                                      contract::ListConfigsRequest search) {
  state::ConfigFilter filter = to_config_filter(std::move(search.filter));
  filter.search_text = std::move(search.search_text);
  CO_TRY(filter.search_target, parse_search_target(search.search_in));
  CO_TRY(auto found, co_await service::list_configs(services, ctx, std::move(filter), std::move(search.page)));
  Page<contract::ConfigInfo> page{.next_cursor = std::move(found.next_cursor),
                                  .unscanned_count = found.unscanned_count,
                                  .secrets_skipped = found.secrets_skipped};
  page.items.reserve(found.items.size());
  for (state::ConfigSearchResult& config : found.items)
    page.items.push_back(to_config_record(std::move(config)));
  co_return page;
}

}  // namespace

void add_config_routes(RouteRegistry& routes) {
  service::ServiceContext& services = routes.services();
  routes.add_raw_route(
      contract::kReadConfig,
      [&services, by_release_number = make_authenticated_handler(services, read_by_release_number),
       by_change = make_authenticated_handler(services, read_by_change),
       with_options =
           make_authenticated_handler(services, read_with_options)](http::Request& request) -> Task<http::Response> {
        const bool events = accepts_event_stream(request);
        if (!events && !request.target.contains('?') && request.header(http::kAvailableDictionaryHeader).empty())
          return make_ready_task(read_now(services, request));
        if (const auto valid = validate_read_query_parameters(request, {"release", "after", "wait", "change"});
            !valid) {
          return make_ready_task(http::Response::error(valid.error(), request.request_id));
        }
        if (request.query_param("change")) return by_change(request);
        if (request.query_param("release")) {
          if (!events && !request.query_param("after") && !request.query_param("wait"))
            return by_release_number(request);
          return make_ready_task(http::Response::error(errors::VersionWithWaiting{}, request.request_id));
        }
        if (events || request.query_param("after") || request.query_param("wait"))
          return wait_for_config(services, request);
        return with_options(request);
      },
      http::HandlerCost::bounded);
  routes.add_to_openapi(contract::kHeadConfig);
  routes.add_route(contract::kPublishConfig, put_config, {.cost = http::HandlerCost::bounded_write});
  routes.add_route(contract::kDeleteConfig, delete_config, {.cost = http::HandlerCost::bounded});
  routes.add_route(contract::kListConfigs, list_configs);
  routes.add_route(contract::kEncryptValue, handle_encrypt_value, {.forward_to_voter = true});
  routes.add_route(contract::kDecryptValue, handle_decrypt_value);
}

}  // namespace cc::api::native
