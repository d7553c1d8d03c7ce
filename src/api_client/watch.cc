#include "api_client/watch.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include <boost/json.hpp>

#include "api_client/errors.h"
#include "api_client/failover.h"
#include "base/text/text.h"

namespace cc::api_client {
namespace {

constexpr std::size_t kMaxBodyExcerptBytes = 80;

struct WatchResponse {
  ChangeBatch batch;
  WatchPosition node;            // The position of the responding node.
  Revision purged_revision = 0;  // The node has purged deletions up to this revision.

  bool includes(const WatchPosition& known) const {
    return known.revision == 0 || (node.timeline == known.timeline && node.revision >= known.revision);
  }
};

contract::ReadConsistency min_revision_consistency(Revision revision) {
  if (revision == 0) return {};
  return {.consistency = {}, .min_revision = std::to_string(revision)};
}

Result<WatchResponse> watch_once(const RequestSender& send, std::vector<contract::WatchItem>& items,
                                 const WatchPosition& after, std::chrono::milliseconds max_wait,
                                 const contract::ReadConsistency& consistency) {
  for (contract::WatchItem& item : items)
    item.revision = after.revision;
  contract::WatchRequest watch_request{.wait_timeout = format_duration(max_wait), .items = items};
  if (after.revision != 0) watch_request.timeline = after.timeline;
  http::ClientRequest request = with_consistency(make_request(contract::kWatch, watch_request), consistency);
  request.long_poll_timeout = max_wait;
  TRY(const http::ClientResponse http_response, send(std::move(request)));
  const auto body = parse_response(contract::kWatch, http_response);
  // Any other JSON object would be read as "there are no configs".
  const boost::json::value* const raw_changes =
      body && body->json.is_object() ? body->json.get_object().if_contains("changes") : nullptr;
  if (raw_changes == nullptr)
    return fail(errors::WatchResponseUnexpected{.body = escape_unprintable(http_response.body, kMaxBodyExcerptBytes)});
  WatchResponse response;
  response.batch.is_from_stale_node = is_stale_response(http_response);
  response.node.timeline = http_response.header(contract::kTimelineIdHeader);
  response.purged_revision = parse_uint(http_response.header(contract::kPurgedRevisionHeader), "revision").value_or(0);
  response.node.revision = response_revision(http_response).value_or(body->revision);
  response.batch.position = {.timeline = response.node.timeline, .revision = body->revision};
  for (std::size_t i = 0; i < body->changes.size(); ++i)
    response.batch.changes.push_back({body->changes[i], raw_changes->at(i)});
  return response;
}

// A config that changes between two pages is in both.
void keep_latest_per_config(std::vector<ParsedResponse<contract::WatchEvent>>& changes) {
  std::set<std::string> addresses;
  std::vector<ParsedResponse<contract::WatchEvent>> latest;
  for (auto it = changes.rbegin(); it != changes.rend(); ++it)
    if (addresses.insert(it->address).second) latest.push_back(std::move(*it));
  std::ranges::reverse(latest);
  changes = std::move(latest);
}

// Continues after the first page of a read from revision 0.
Result<ChangeBatch> read_remaining_pages(const RequestSender& send, std::vector<contract::WatchItem>& items,
                                         WatchResponse first) {
  ChangeBatch snapshot = std::move(first.batch);
  for (bool has_more = !snapshot.changes.empty(); has_more && snapshot.position.revision < first.node.revision;) {
    TRY(WatchResponse page,
        watch_once(send, items, snapshot.position, {}, min_revision_consistency(first.node.revision)));
    if (!page.includes(first.node)) return fail(errors::ServerOlderThanClient{});
    has_more = !page.batch.changes.empty();
    snapshot.position = page.batch.position;
    std::ranges::move(page.batch.changes, std::back_inserter(snapshot.changes));
  }
  keep_latest_per_config(snapshot.changes);
  snapshot.is_snapshot = true;
  return snapshot;
}

// Used when a node does not have the client's position. The cluster may have been restored, or the node may just be
// lagging, so the leader decides.
Result<ChangeBatch> read_strong_snapshot(const RequestSender& send, std::vector<contract::WatchItem>& items,
                                         const WatchResponse& previous) {
  if (previous.batch.is_from_stale_node) return fail(errors::ServerOlderThanClient{});
  TRY(WatchResponse first, watch_once(send, items, {}, {}, {.consistency = "strong", .min_revision = {}}));
  return read_remaining_pages(send, items, std::move(first));
}

}  // namespace

Result<ChangeBatch> fetch_watch_snapshot(const RequestSender& send, std::vector<contract::WatchItem> items,
                                         const WatchPosition& known_position) {
  TRY(WatchResponse first, watch_once(send, items, {}, {}, {}));
  if (!first.includes(known_position)) return read_strong_snapshot(send, items, first);
  return read_remaining_pages(send, items, std::move(first));
}

Result<ChangeBatch> wait_for_changes(const RequestSender& send, std::vector<contract::WatchItem> items,
                                     const WatchPosition& known_position, std::chrono::milliseconds max_wait,
                                     Revision min_revision) {
  TRY(WatchResponse response,
      watch_once(send, items, known_position, max_wait, min_revision_consistency(min_revision)));
  if (known_position.revision != 0 && known_position.revision < response.purged_revision)
    return fetch_watch_snapshot(send, std::move(items), known_position);
  // A stale node of the same timeline that is behind has no changes for the client. That is not an error.
  if (response.includes(known_position) ||
      (response.batch.is_from_stale_node && response.node.timeline == known_position.timeline))
    return std::move(response.batch);
  return read_strong_snapshot(send, items, response);
}

Error make_auth_error_retryable_if_stale(const http::ClientResponse& response, Error error) {
  if (is_stale_response(response) && (response.status == 401 || response.status == 403)) error.code = Code::unavailable;
  return error;
}

bool has_timeline_changed(const WatchPosition& before, const WatchPosition& after) {
  return !before.timeline.empty() && before.timeline != after.timeline;  // A new timeline has no ID at first.
}

}  // namespace cc::api_client
