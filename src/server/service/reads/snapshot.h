// The configs of an application at one revision, for client libraries: docs/reference/client-protocol.md.
//
// A node keeps nothing about a library but its records as an instance. All else is in the cursors that the library
// sends.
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
  Revision revision = 0;         // a node that has it also has all that the snapshot has, and each deletion before it
  std::string release_hashes{};  // a short hash of each release in the snapshot
  std::string timeline{};

  std::string to_string() const;
};
// Nothing if the text says nothing about this node's history: it is empty, corrupt, of another timeline, or of a
// revision that the node lacks.
std::optional<SnapshotCursor> parse_snapshot_cursor(const ServiceContext& services, std::string_view text);

struct ConfigSnapshot {
  SelectedSourcesPtr selection;
  SnapshotCursor cursor;
  Revision view_revision = 0;  // the revision of the view
};

// For is_selection_expensive().
PropertySourcesRequest make_sources_request(ServiceContext& services, const RequestContext& ctx,
                                            const contract::SnapshotRequest& request);
// Requires the permission to read the application. not_found if it has no config with keys, or lacks a named one.
Task<Result<ConfigSnapshot>> take_snapshot(ServiceContext& services, const RequestContext& ctx,
                                           const contract::SnapshotRequest& request);
// The response, as JSON. Can take long.
Result<std::string> render_snapshot_json(const RequestContext& ctx, const ConfigSnapshot& snapshot,
                                         bool expand_placeholders);

// The keys of the configs of which the reader of the snapshot is an instance.
std::vector<std::string> snapshot_addresses(const ConfigSnapshot& snapshot);
// What can change the next snapshot.
std::vector<view::WatchKey> snapshot_watch_keys(const ServiceContext& services, const RequestContext& ctx,
                                                const contract::SnapshotRequest& request,
                                                const ConfigSnapshot& snapshot);

// Notes the report in a request for the configs of `snapshot`, which is the present one. A refusal is about the
// releases that the applied snapshot lacks. A release that the program has not received yet gets no report.
Result<> record_snapshot_report(ServiceContext& services, const RequestContext& ctx, const Requester& requester,
                                const contract::SnapshotRequest& request, const ConfigSnapshot& snapshot);

}  // namespace cc::service
