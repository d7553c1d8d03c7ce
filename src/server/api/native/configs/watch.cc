#include "contract/configs/watch.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "server/api/authentication.h"
#include "server/api/native/handler.h"
#include "server/api/native/long_poll.h"
#include "server/api/native/responses.h"
#include "server/api/native/routes.h"
#include "server/api/shared_response.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::api::native {
namespace {

constexpr std::size_t kChangesPerAnswer = 1000;
constexpr std::size_t kMaxUnsharedChanges = 3;  // more are worth compressing
// Each item has three values: itself, its key, its revision. Larger requests get a better error for each item.
constexpr JsonLimits kWatchLimits{.bytes = std::numeric_limits<std::size_t>::max(),
                                  .values = 4 * service::kMaxInterests};

Result<Waiting> waiting_in_body(service::Context& context, const http::Request& request) {
  TRY(service::Call call, call_of(context, request));
  contract::WatchRequest wanted;
  TRYV(read_request(contract::kWatch, request, kWatchLimits, &wanted, call));
  std::chrono::milliseconds wait{0};
  if (!wanted.wait.empty()) {
    TRY(wait, parse_wait(wanted.wait));
  }
  TRY(const service::ReadConsistency fresh, consistency_of(request));
  Waiting waiting{.session = std::move(call.session),
                  .instance = call.instance,
                  .interests = {},
                  .until = context.clock.now() + wait,
                  .fresh = fresh,
                  .may_wait = wait.count() != 0};
  waiting.interests.reserve(wanted.items.size());
  for (contract::WatchItem& item : wanted.items) {
    waiting.interests.push_back({.text = std::move(item.prefix ? *item.prefix : item.key.value()),
                                 .prefix = item.prefix.has_value(),
                                 .after = std::max(item.revision, wanted.last_event)});
  }
  TRYV(service::authorize_watch(context, call, waiting.interests));
  if (wanted.timeline == context.timeline) {
    waiting.needs_current = std::ranges::min(waiting.interests, {}, &view::Interest::after).after;
  } else if (wanted.timeline) {  // the client's revisions mean nothing here: do not wait for them
    waiting.until = context.clock.now();
    waiting.fresh.min_revision = 0;
    waiting.is_of_other_timeline = true;
  }
  return waiting;
}

std::string changes_json(const service::Watch::Changes& found) {
  contract::Changes body{.revision = found.revision};
  body.changes.reserve(found.releases.size());
  for (const ReleasePtr& release : found.releases)
    body.changes.push_back(change_record(*release));
  return json::serialize(contract::to_json(body));
}

// The name has only the first release, so that the answer after the next import replaces this one.
service::AnswerKey key_of_changes(const service::Watch::Changes& found) {
  service::AnswerKey all;
  for (const ReleasePtr& release : found.releases)
    all.add_source(release.get());
  service::AnswerKey key("changes");
  key.add_source(found.releases.front().get()).add(std::to_string(found.releases.size()));
  key.add_version(found.revision).add_version(all.name()).add_version(all.version());
  return key;
}

Task<http::Response> changes_answer(service::Context& context, http::Request& request, service::Watch& watch) {
  const auto found = watch.changes(kChangesPerAnswer);
  if (std::ranges::any_of(found.releases, service::tells_secret)) {
    service::Call call = call_without_caller(context, request);
    call.caller = watch.caller();
    service::note_private(call);
  }
  const bool is_shared = found.releases.size() > kMaxUnsharedChanges;
  http::Response head = http::Response::json(200, is_shared ? std::string() : changes_json(found));
  head.header(contract::kTimelineHeader, context.timeline);
  mark_forgotten(context, head);
  head.header("X-Config-Revision", std::to_string(context.view.revision()));
  if (!is_shared) co_return head;
  auto response = co_await shared_response(context, request, std::move(head),
                                           {.key = key_of_changes(found),
                                            .maker = watch.caller()->owner(request.remote_address),
                                            .work = found.releases.size() * service::kResponseBytesPerItem,
                                            .make = [&] { return changes_json(found); }});
  co_return response ? *std::move(response) : http::Response::error(response.error(), request.request_id);
}

}  // namespace

void add_watch_routes(Routes& routes) {
  service::Context& context = routes.context();
  routes.serve_by_hand(
      contract::kWatch,
      [&context](http::Request& request) {
        auto waiting = waiting_in_body(context, request);
        if (waiting && !context.view.finds_changes_quickly(waiting->interests) && request.defer()) return ready({});
        return wait_or_stream(context, request, std::move(waiting), changes_answer);
      },
      http::Cost::bounded);
}

}  // namespace cc::api::native
