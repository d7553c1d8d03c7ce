// Reads all releases and audit records in commit order, for the archive and the edge copy. Their IDs are equal on all
// nodes, so a reader can resume from any position on any node. Purged rows are skipped.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/async/deadline.h"
#include "base/result.h"
#include "base/system/file.h"
#include "model/types.h"

namespace cc::state {

class ReaderPool;

// The latest release and audit record that were read.
struct FeedPosition {
  std::uint64_t release_id = 0, audit_id = 0;
  bool operator==(const FeedPosition&) const = default;
};

// Returns true if `other` includes a release or an audit record that `position` does not.
inline bool is_behind(const FeedPosition& position, const FeedPosition& other) {
  return position.release_id < other.release_id || position.audit_id < other.audit_id;
}

struct FeedRelease {
  std::uint64_t id = 0;
  ReleasePtr release;  // may be a tombstone
  // Only read_batch() sets these two. They matter for migrated releases, which keep the other product's timestamps.
  Timestamp committed_at{};
  bool history_only = false;  // must not be served to clients
};

struct ConfigHierarchy {
  std::vector<Environment> environments;
  std::vector<Application> applications;
  std::vector<ConfigCluster> clusters;
};

struct FeedReadOptions {
  std::size_t max_releases = 2000, max_audit_records = 4000;
  std::uint64_t max_bytes = 8 << 20;  // limits the total content size, but at least one release is read
  bool include_hierarchy = false;     // return the hierarchy even if it has not changed
  bool include_stopped_edits = false;
};

// One batch of the feed, read from a single committed state.
struct FeedBatch {
  std::vector<FeedRelease> releases;
  std::vector<AuditRecord> audit_records;
  // With `include_stopped_edits`, the edits of the changes that `audit_records` have stopped. Each has the number of
  // its base release, and the start revision of its change.
  std::vector<ReleasePtr> stopped_edits{};
  std::optional<ConfigHierarchy> hierarchy;  // complete; set if the batch may have changed it
  FeedPosition end_position;                 // the last position in this batch
  // The latest position in the state. It can be before the requested one if this node lags or has another history.
  FeedPosition head_position;
  std::string cluster_id;
  Revision revision = 0;          // all changes up to this revision have been read
  FeedPosition archive_position;  // the position of the archive; this node has deleted no later rows
  // Tombstones up to this ID may be missing. See store/state/purge_watermark.h.
  std::uint64_t last_purged_release_id = 0;
  bool is_caught_up() const { return !is_behind(end_position, head_position); }
};

// The latest positions, from one committed state.
struct FeedHead {
  FeedPosition position;
  std::string cluster_id;  // empty until the cluster is initialised
  Revision revision = 0;
  FeedPosition archive_position;  // see FeedBatch
};

// Reads through its own connection, for one thread at a time. All calls block, and fail with timeout at the deadline.
class ChangeFeed {
 public:
  explicit ChangeFeed(Path state_file);
  ~ChangeFeed();

  // Returns the batch that follows `after`. Does not wait for new commits.
  Result<FeedBatch> read_batch(const FeedPosition& after, const FeedReadOptions& options,
                               const Deadline& deadline) const;

  Result<FeedHead> read_head(const Deadline& deadline) const;

  // Calls `visitor` for every published config in one committed state, and returns that state's position. Stops at the
  // visitor's first error and returns it.
  Result<FeedPosition> for_each_published_config(const std::function<Result<>(FeedRelease)>& visitor,
                                                 const Deadline& deadline) const;

 private:
  std::unique_ptr<ReaderPool> connections_;
};

}  // namespace cc::state
