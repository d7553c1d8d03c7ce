#include "contract/configs/watch.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "server/api/authentication.h"
#include "server/api/cached_response.h"
#include "server/api/native/handler.h"
#include "server/api/native/long_poll.h"
#include "server/api/native/responses.h"
#include "server/api/native/routes.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::api::native {
namespace {

constexpr std::size_t kChangesPerResponse = 1000;
constexpr std::size_t kMaxUnsharedChanges = 3;  // more are worth compressing
// Each item has three values: itself, its key, its revision. Larger requests get a better error for each item.
constexpr JsonLimits kWatchLimits{.max_bytes = std::numeric_limits<std::size_t>::max(),
                                  .max_values = 4 * service::kMaxWatchKeys};

Result<WatchParams> parse_watch_body(service::ServiceContext& services, const http::Request& request) {
  TRY(service::RequestContext ctx, authenticate(services, request));
  contract::WatchRequest params;
  TRYV(decode_request(contract::kWatch, request, kWatchLimits, &params, ctx));
  std::chrono::milliseconds wait{0};
  if (!params.wait_timeout.empty()) {
    TRY(wait, parse_wait_duration(params.wait_timeout));
  }
  TRY(const service::ReadConsistency consistency, parse_consistency(request));
  WatchParams watch_params{.session = std::move(ctx.session),
                           .instance = ctx.instance,
                           .deadline = services.clock.now() + wait,
                           .consistency = consistency,
                           .is_long_poll = wait.count() != 0};
  watch_params.watch_keys.reserve(params.items.size());
  for (contract::WatchItem& item : params.items) {
    watch_params.watch_keys.push_back({.address = std::move(item.prefix ? *item.prefix : item.address.value()),
                                       .is_prefix = item.prefix.has_value(),
                                       .after_revision = std::max(item.revision, params.last_event_id)});
  }
  TRYV(service::authorize_watch(services, ctx, watch_params.watch_keys));
  if (params.timeline == services.timeline_id) {
    watch_params.required_revision =
        std::ranges::min(watch_params.watch_keys, {}, &view::WatchKey::after_revision).after_revision;
  } else if (params.timeline) {  // the client's revisions mean nothing here: do not wait for them
    watch_params.deadline = services.clock.now();
    watch_params.consistency.min_revision = 0;
    watch_params.has_timeline_mismatch = true;
  }
  return watch_params;
}

std::string changes_json(const service::Watch::Changes& found) {
  contract::WatchResponse body{.revision = found.resume_revision};
  body.changes.reserve(found.releases.size());
  for (const ReleasePtr& release : found.releases)
    body.changes.push_back(to_watch_event(*release));
  return json::serialize(contract::to_json(body));
}

// The entry's name includes only the first release, so that the response after the next import replaces this one.
service::ResponseCacheKey changes_cache_key(const service::Watch::Changes& found) {
  service::ResponseCacheKey all_sources;
  for (const ReleasePtr& release : found.releases)
    all_sources.add_release(release.get());
  service::ResponseCacheKey key("changes");
  key.add_release(found.releases.front().get()).add_parameter(std::to_string(found.releases.size()));
  key.add_version(found.resume_revision).add_version(all_sources.request_key()).add_version(all_sources.version());
  return key;
}

Task<http::Response> build_changes_response(service::ServiceContext& services, http::Request& request,
                                            service::Watch& watch) {
  const auto found = watch.collect_changes(kChangesPerResponse);
  if (std::ranges::any_of(found.releases, service::exposes_secret)) {
    service::RequestContext ctx = make_unauthenticated_context(services, request);
    ctx.caller = watch.caller();
    service::mark_response_private(ctx);
  }
  const bool is_shared = found.releases.size() > kMaxUnsharedChanges;
  http::Response head = http::Response::json(200, is_shared ? std::string() : changes_json(found));
  head.add_header(contract::kTimelineIdHeader, services.timeline_id);
  set_purged_revision_header(services, head);
  head.add_header("X-Config-Revision", std::to_string(services.view.revision()));
  if (!is_shared) co_return head;
  auto response =
      co_await make_cached_response(services, request, std::move(head),
                                    {.cache_key = changes_cache_key(found),
                                     .quota_owner = watch.caller()->quota_owner(request.remote_address),
                                     .estimated_bytes = found.releases.size() * service::kEstimatedResponseBytesPerItem,
                                     .build_body = [&] { return changes_json(found); }});
  co_return response ? *std::move(response) : http::Response::error(response.error(), request.request_id);
}

}  // namespace

void add_watch_routes(RouteRegistry& routes) {
  service::ServiceContext& services = routes.services();
  routes.add_raw_route(
      contract::kWatch,
      [&services](http::Request& request) {
        auto watch_params = parse_watch_body(services, request);
        if (watch_params && !services.view.is_cheap_to_scan(watch_params->watch_keys) &&
            request.try_defer_to_background())
          return make_ready_task({});
        return serve_watch(services, request, std::move(watch_params), build_changes_response);
      },
      http::HandlerCost::bounded);
}

}  // namespace cc::api::native
