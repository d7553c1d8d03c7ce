// Serves the merged configs of an application at one revision to client libraries. See
// docs/reference/client-protocol.md.
//
// Apart from instance records, a node keeps no state for a library. Everything else is in the cursors that it sends
// back.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "contract/configs/snapshot.h"
#include "server/service/instances/instance_tracking.h"
#include "server/service/reads/property_sources.h"

namespace cc::service {

struct SnapshotCursor {
  Revision revision = 0;         // a node at this revision has the whole snapshot and all earlier deletions
  std::string release_hashes{};  // a short hash of each release in the snapshot
  std::string timeline_id{};

  std::string to_string() const;
};
// Returns nullopt if the cursor is empty, corrupt, from another timeline, or ahead of this node.
std::optional<SnapshotCursor> parse_snapshot_cursor(const ServiceContext& services, std::string_view text);

struct ConfigSnapshot {
  ResolvedPropertySourcesPtr property_sources;
  // The releases of `property_sources`, followed by the edits by which a change in progress takes configs from
  // the reader. The reader is an instance of those too, so that it can refuse their deletion.
  std::vector<ReleasePtr> releases;
  SnapshotCursor cursor;
  Revision view_revision = 0;  // when the snapshot was taken
};

// Returns the request that take_config_snapshot() would resolve, for is_property_source_lookup_expensive().
PropertySourcesRequest make_property_sources_request(ServiceContext& services, const RequestContext& ctx,
                                                     const contract::ConfigSnapshotRequest& request);
// Requires the permission to read the application. Fails with not_found if it has no config with keys, or a requested
// config is missing. The snapshot is that of the moment of the call, even if a config changes during parsing.
Task<Result<ConfigSnapshot>> take_config_snapshot(ServiceContext& services, const RequestContext& ctx,
                                                  const contract::ConfigSnapshotRequest& request);
// Returns true if a rollback, a stop or an experiment has taken something from the reader since the snapshot that it
// runs, even if later changes have followed. Without such a snapshot, only the latest change counts.
Task<bool> includes_rollback(ServiceContext& services, const RequestContext& ctx, const ConfigSnapshot& snapshot,
                             std::string_view applied_cursor);
// Returns the response body. Can be slow for large snapshots.
Result<std::string> render_snapshot_json(const RequestContext& ctx, const ConfigSnapshot& snapshot,
                                         bool expand_placeholders, bool is_rollback);

// Returns the configs for which the snapshot's reader is tracked as an instance.
std::vector<std::string> snapshot_addresses(const ConfigSnapshot& snapshot);
// Returns watch keys that cover every change that could affect the next snapshot.
std::vector<view::WatchKey> snapshot_watch_keys(const ServiceContext& services, const RequestContext& ctx,
                                                const contract::ConfigSnapshotRequest& request,
                                                const ConfigSnapshot& snapshot);

// Turns the report in `request` into reports on the configs of `snapshot`. A refusal applies to
// the releases that are not in the applied snapshot. Releases that the client has not received yet get no report.
Result<> record_snapshot_apply_report(ServiceContext& services, const RequestContext& ctx, const Requester& requester,
                                      const contract::ConfigSnapshotRequest& request, const ConfigSnapshot& snapshot);
// Makes the waiting program an instance of the configs that it would read if a change created them, and of
// those whose deletion it refuses.
void track_future_configs(ServiceContext& services, const RequestContext& ctx, const Requester& requester,
                          const contract::ConfigSnapshotRequest& request, const ConfigSnapshot& snapshot,
                          InstanceWaitGuard& wait);
// If take_config_snapshot() has failed because a change deletes a config that the program names, records a refusal.
void record_snapshot_failure(ServiceContext& services, const RequestContext& ctx, const Requester& requester,
                             const contract::ConfigSnapshotRequest& request, const Error& error);

}  // namespace cc::service
