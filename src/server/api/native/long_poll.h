// Common parts of long polls and event streams.
#pragma once

#include <chrono>
#include <optional>
#include <string_view>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "net/http/message/request_response.h"
#include "server/service/cluster/read_consistency.h"
#include "server/service/context.h"
#include "server/service/watch.h"

namespace cc::api::native {

// How often a wait checks whether its node is stale. Each wait has its own timer, so that the clients of a stale node
// do not all leave it at the same moment.
inline constexpr std::chrono::seconds kNodeStalenessCheckInterval{5};

bool accepts_event_stream(const http::Request& request);  // Accept: text/event-stream
// Parses a duration such as "30s". Fails if it exceeds service::kMaxWatchTimeout.
Result<std::chrono::milliseconds> parse_wait_duration(std::string_view text);
// Returns the revision in the Last-Event-ID header, or 0 if there is none.
Result<Revision> parse_last_event_id(const http::Request& request);

// The parameters of a watch that service::authorize_watch() has allowed.
struct WatchParams {
  service::SessionPtr session;
  InstanceIdentity instance;
  std::vector<view::WatchKey> watch_keys;
  SteadyTime deadline;
  service::ReadConsistency consistency;  // consistency of the first read
  // The client's revision, set only if the client can fail over to another node. A long poll then ends within seconds
  // if this node is stale or does not have that revision.
  std::optional<Revision> required_revision{};
  bool is_long_poll = false;                   // the client specified a wait time
  bool has_timeline_mismatch = false;          // the client's revisions belong to another timeline
  service::InstanceWaitGuard instance_wait{};  // set by serve_watch()
  SteadyTime::duration heartbeat_interval{};   // set by serve_watch(), for streams
};
// Builds the response at the end of the wait: there are changes, or the time is up.
using WatchResponseBuilder = Task<http::Response> (*)(service::ServiceContext& services, http::Request& request,
                                                      service::Watch& watch);

// Waits, and builds the response with `build_response`. A client that accepts events gets each config's latest release
// or tombstone in the order of their revisions, first the existing ones and then the new ones, until it disconnects,
// the node stops, its session ends, or a proxy would end it. A release that was replaced before it could be sent is
// skipped, so a slow client needs no queue.
Task<http::Response> serve_watch(service::ServiceContext& services, http::Request& request, Result<WatchParams> params,
                                 WatchResponseBuilder build_response);

// Sets the header that lets a client resuming from an old revision detect that it may have missed deletions.
void set_purged_revision_header(const service::ServiceContext& services, http::Response& response);

}  // namespace cc::api::native
