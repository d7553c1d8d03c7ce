// Follows changes of configs with POST /v1/watch, across nodes, restores and new clusters. It never goes back to an
// older state, unless the leader confirms that this is the current one.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "api_client/call.h"
#include "api_client/delta_read.h"
#include "contract/configs/watch.h"

namespace cc::api_client {

// How long our programs ask a node to wait: less than the default timeouts of nginx (60 s) and HAProxy in Debian (50
// s).
inline constexpr std::chrono::milliseconds kLongPollTimeout{45'000};

// What a client has: all changes up to a revision of a timeline.
struct WatchPosition {
  std::string timeline{};
  Revision revision = 0;  // 0: nothing
  bool operator==(const WatchPosition&) const = default;
};

struct ChangeBatch {
  WatchPosition position;                                     // after these changes
  std::vector<ParsedResponse<contract::WatchEvent>> changes;  // oldest first
  bool is_snapshot = false;                                   // configs that are not among them do not exist
  bool is_stale = false;                                      // other nodes may have newer changes
};

// `send` returns a status of 400 or more as an error. The revisions in `items` are ignored. Further errors: unavailable
// if the server is stale and lacks the client's position; corruption if it is not a config-center server.

// The latest release or deletion of each config.
Result<ChangeBatch> read_snapshot(const RequestSender& send, std::vector<contract::WatchItem> items,
                                  const WatchPosition& known);

// The changes after a position, from a node that has at least the revision `min_revision`. Waits for one, at most for
// `max_wait`. Returns everything if the position is not in the history of the cluster.
Result<ChangeBatch> wait_for_changes(const RequestSender& send, std::vector<contract::WatchItem> items,
                                     const WatchPosition& after, std::chrono::milliseconds max_wait,
                                     Revision min_revision = 0);

// `error`, which `response` carries. It is `unavailable` if a stale node has refused the credential: that node may only
// lack a new key or grant.
Error downgrade_stale_auth_error(const http::ClientResponse& response, Error error);

// Whether the cluster was restored, or another one has answered, between these positions.
bool has_timeline_changed(const WatchPosition& before, const WatchPosition& after);

}  // namespace cc::api_client
