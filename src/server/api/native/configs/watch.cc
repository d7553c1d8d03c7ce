#include "contract/configs/watch.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "server/api/native/handler.h"
#include "server/api/native/long_poll.h"
#include "server/api/native/responses.h"
#include "server/api/native/routes.h"

namespace cc::api::native {
namespace {

constexpr std::size_t kChangesPerAnswer = 1000;
// Each item has three values: itself, its key, its revision. Larger requests get a better error for each item.
constexpr JsonLimits kWatchLimits{.bytes = std::numeric_limits<std::size_t>::max(),
                                  .values = 4 * service::kMostInterests};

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
                  .fresh = fresh};
  waiting.interests.reserve(wanted.items.size());
  for (contract::WatchItem& item : wanted.items) {
    waiting.interests.push_back({.text = std::move(item.prefix ? *item.prefix : item.key.value()),
                                 .prefix = item.prefix.has_value(),
                                 .after = std::max(item.revision, wanted.last_event)});
  }
  TRYV(service::authorise_watch(context, call, waiting.interests));
  return waiting;
}

http::Response changes_answer(const service::Context&, const http::Request&, service::Watch& watch) {
  const auto found = watch.changes(kChangesPerAnswer);
  contract::Changes body{.revision = found.revision};
  body.changes.reserve(found.releases.size());
  for (const ReleasePtr& release : found.releases)
    body.changes.push_back(change_record(*release));
  return json_response(200, contract::to_json(body));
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
