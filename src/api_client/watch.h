// Watches configs with POST /v1/watch, across node failovers, restores and replaced clusters. A watch never goes back
// to an older state unless the leader confirms that the state is current.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "api_client/call.h"
#include "api_client/delta_read.h"
#include "contract/configs/watch.h"

namespace cc::api_client {

// The long-poll timeout of our clients. It is below the default timeouts of nginx (60 s) and Debian's HAProxy (50 s).
inline constexpr std::chrono::milliseconds kLongPollTimeout{45'000};

// A client's progress: it has seen all changes up to `revision` on `timeline`.
struct WatchPosition {
  std::string timeline{};
  Revision revision = 0;  // Zero if the client has seen nothing yet.
  bool operator==(const WatchPosition&) const = default;
};

struct ChangeBatch {
  WatchPosition position;                                     // The position after these changes.
  std::vector<ParsedResponse<contract::WatchEvent>> changes;  // Oldest first.
  bool is_snapshot = false;                                   // If true, configs absent from `changes` do not exist.
  bool is_from_stale_node = false;                            // Other nodes may have newer changes.
};

// The next two functions block, and ignore the revisions in `items`. `send` must turn a status of 400 or above into an
// error. They also fail with unavailable if the server is stale and has not reached the client's position, and with
// corruption if it is not a config-center server.

// Returns the latest release or deletion of each config. Falls back to a strong read if the node is behind
// `known_position` or on another timeline.
Result<ChangeBatch> fetch_watch_snapshot(const RequestSender& send, std::vector<contract::WatchItem> items,
                                         const WatchPosition& known_position);

// Returns the changes since `known_position`, waiting up to `max_wait` for one, from a node that has reached
// `min_revision`. Returns a full snapshot if `known_position` is not in the cluster's history.
Result<ChangeBatch> wait_for_changes(const RequestSender& send, std::vector<contract::WatchItem> items,
                                     const WatchPosition& known_position, std::chrono::milliseconds max_wait,
                                     Revision min_revision = 0);

// Returns `error`, which was parsed from `response`, changing its code to unavailable if a stale node rejected the
// credential. That node may simply not have a new access key or grant yet.
Error make_auth_error_retryable_if_stale(const http::ClientResponse& response, Error error);

// Returns whether the cluster was restored, or replaced by another, between the two positions.
bool has_timeline_changed(const WatchPosition& before, const WatchPosition& after);

}  // namespace cc::api_client
