#include "client/changes.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include <boost/json.hpp>

#include "base/text/text.h"
#include "client/errors.h"
#include "client/failover.h"

namespace cc::client {
namespace {

constexpr std::size_t kShownOfResponse = 80;

struct WatchResponse {
  ChangeBatch batch;
  WatchPosition node;      // what the node has
  Revision forgotten = 0;  // it no longer has the deletions up to this revision

  bool includes(const WatchPosition& known) const {
    return known.revision == 0 || (node.timeline == known.timeline && node.revision >= known.revision);
  }
};

contract::ReadConsistency with_revision(Revision revision) {
  if (revision == 0) return {};
  return {.consistency = {}, .min_revision = std::to_string(revision)};
}

Result<WatchResponse> watch_once(const Send& send, std::vector<contract::WatchItem>& items, const WatchPosition& after,
                                 std::chrono::milliseconds wait, const contract::ReadConsistency& consistency) {
  for (contract::WatchItem& item : items)
    item.revision = after.revision;
  contract::WatchRequest wanted{.wait = format_duration(wait), .items = items};
  if (after.revision != 0) wanted.timeline = after.timeline;
  http::ClientRequest request = consistent(request_of(contract::kWatch, wanted), consistency);
  request.wait = wait;
  TRY(const http::ClientResponse answer, send(std::move(request)));
  const auto body = response_of(contract::kWatch, answer);
  // Any other JSON object would be read as "there are no configs".
  const boost::json::value* const as_sent =
      body && body->json.is_object() ? body->json.get_object().if_contains("changes") : nullptr;
  if (as_sent == nullptr)
    return fail(errors::WatchResponseUnexpected{.body = printable(answer.body, kShownOfResponse)});
  WatchResponse response;
  response.batch.is_stale = is_stale(answer);
  response.node.timeline = answer.header(contract::kTimelineHeader);
  response.forgotten = parse_uint(answer.header(contract::kForgottenHeader), "revision").value_or(0);
  response.node.revision = revision_of(answer).value_or(body->revision);
  response.batch.position = {.timeline = response.node.timeline, .revision = body->revision};
  for (std::size_t i = 0; i < body->changes.size(); ++i)
    response.batch.changes.push_back({body->changes[i], as_sent->at(i)});
  return response;
}

// A config that changes between two pages is in both.
void keep_latest_of_each_config(std::vector<Received<contract::Change>>& changes) {
  std::set<std::string> keys;
  std::vector<Received<contract::Change>> latest;
  for (auto each = changes.rbegin(); each != changes.rend(); ++each)
    if (keys.insert(each->key).second) latest.push_back(std::move(*each));
  std::ranges::reverse(latest);
  changes = std::move(latest);
}

// Continues after the first page of a read from revision 0.
Result<ChangeBatch> read_other_pages(const Send& send, std::vector<contract::WatchItem>& items, WatchResponse first) {
  ChangeBatch all = std::move(first.batch);
  for (bool more = !all.changes.empty(); more && all.position.revision < first.node.revision;) {
    TRY(WatchResponse page, watch_once(send, items, all.position, {}, with_revision(first.node.revision)));
    if (!page.includes(first.node)) return fail(errors::ServerOlderThanClient{});
    more = !page.batch.changes.empty();
    all.position = page.batch.position;
    std::ranges::move(page.batch.changes, std::back_inserter(all.changes));
  }
  keep_latest_of_each_config(all.changes);
  all.is_everything = true;
  return all;
}

// For a node that lacks what the client has. It may only be behind, or not yet restored: the leader decides.
Result<ChangeBatch> read_confirmed(const Send& send, std::vector<contract::WatchItem>& items, const WatchResponse& of) {
  if (of.batch.is_stale) return fail(errors::ServerOlderThanClient{});
  TRY(WatchResponse first, watch_once(send, items, {}, {}, {.consistency = "strong", .min_revision = {}}));
  return read_other_pages(send, items, std::move(first));
}

}  // namespace

Result<ChangeBatch> read_everything(const Send& send, std::vector<contract::WatchItem> items,
                                    const WatchPosition& known) {
  TRY(WatchResponse first, watch_once(send, items, {}, {}, {}));
  if (!first.includes(known)) return read_confirmed(send, items, first);
  return read_other_pages(send, items, std::move(first));
}

Result<ChangeBatch> await_changes(const Send& send, std::vector<contract::WatchItem> items, const WatchPosition& after,
                                  std::chrono::milliseconds wait, Revision at_least) {
  TRY(WatchResponse response, watch_once(send, items, after, wait, with_revision(at_least)));
  if (after.revision != 0 && after.revision < response.forgotten) return read_everything(send, std::move(items), after);
  // A stale node of the same timeline that is behind has no changes for the client. That is not an error.
  if (response.includes(after) || (response.batch.is_stale && response.node.timeline == after.timeline))
    return std::move(response.batch);
  return read_confirmed(send, items, response);
}

Error doubt_stale_refusal(const http::ClientResponse& response, Error error) {
  if (is_stale(response) && (response.status == 401 || response.status == 403)) error.code = Code::unavailable;
  return error;
}

bool is_other_timeline(const WatchPosition& before, const WatchPosition& now) {
  return !before.timeline.empty() && before.timeline != now.timeline;  // a new one has no id at first
}

}  // namespace cc::client
