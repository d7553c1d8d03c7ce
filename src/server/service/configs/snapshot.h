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
#include "server/service/cluster/instance_tracking.h"
#include "server/service/configs/property_sources.h"

namespace cc::service {

struct SnapshotCursor {
  Revision revision = 0;   // a node that has it also has all that the snapshot has, and each deletion before it
  std::string releases{};  // a short hash of each release in the snapshot
  std::string timeline{};

  std::string text() const;
};
// Nothing if the text says nothing about this node's history: it is empty, damaged, of another timeline, or of a
// revision that the node lacks.
std::optional<SnapshotCursor> known_cursor(const Context& context, std::string_view text);

struct Snapshot {
  SelectedSourcesPtr selected;
  SnapshotCursor cursor;
  Revision taken_at = 0;  // the revision of the view
};

// For is_slow_to_select().
SourcesRequest sources_of_snapshot(Context& context, const Call& call, const contract::SnapshotRequest& wanted);
// Requires the permission to read the application. not_found if it has no config with keys, or lacks a named one.
Task<Result<Snapshot>> take_snapshot(Context& context, const Call& call, const contract::SnapshotRequest& wanted);
// The response, as JSON. Can take long.
Result<std::string> snapshot_json(const Call& call, const Snapshot& snapshot, bool resolves);

// The keys of the configs of which the reader of the snapshot is an instance.
std::vector<std::string> configs_of_snapshot(const Snapshot& snapshot);
// What can change the next snapshot.
std::vector<view::Interest> interests_of_snapshot(const Context& context, const Call& call,
                                                  const contract::SnapshotRequest& wanted, const Snapshot& snapshot);

// Notes the report in a request for the configs of `snapshot`, which is the present one. A refusal is about the
// releases that the applied snapshot lacks. A release that the program has not received yet gets no report.
Result<> report_snapshot(Context& context, const Call& call, const Requester& requester,
                         const contract::SnapshotRequest& wanted, const Snapshot& snapshot);

}  // namespace cc::service
