// A change feed of the state: all releases and audit records in the order of commit, for copies of them elsewhere (the
// archive, the edge copy). Both have numbers that are equal on all nodes, so a reader can continue after any number, on
// any node. Rows that a node has deleted are skipped.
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

// The latest release and audit record that were read.
struct FeedPosition {
  std::uint64_t release_id = 0, audit_id = 0;
  bool operator==(const FeedPosition&) const = default;
};

// Whether `position` lacks a release or an audit record that `other` has.
inline bool is_behind(const FeedPosition& position, const FeedPosition& other) {
  return position.release_id < other.release_id || position.audit_id < other.audit_id;
}

struct FeedRelease {
  std::uint64_t id = 0;
  ReleasePtr release;  // may be a tombstone
  // Set in a batch. They matter for what a migration has brought, which has its times from the other product.
  Timestamp committed_at{};
  bool history_only = false;  // no client must get it
};

struct FeedGrayContent {
  ReleasePtr content;  // as find_gray_content() returns it
  std::string status;  // as in GrayContentInfo
};

struct ConfigHierarchy {
  std::vector<Environment> environments;
  std::vector<Application> applications;
  std::vector<Cluster> clusters;
};

struct FeedReadOptions {
  std::size_t max_releases = 2000, max_audit_records = 4000;
  std::uint64_t max_bytes = 8 << 20;  // size of the contents; at least one release is read, whatever its size
  bool include_hierarchy = false;     // also returns the hierarchy if it has not changed
  bool include_gray_contents = false;
};

// All data is from one committed state.
struct FeedBatch {
  std::vector<FeedRelease> releases;
  std::vector<AuditRecord> audit_records;
  // If the limits ask for them: those that have begun or ended with `audit_records`, each once.
  std::vector<FeedGrayContent> gray_contents{};
  std::optional<ConfigHierarchy> hierarchy;  // complete; set if the batch may have changed it
  FeedPosition end_position;                 // the last position in this batch
  FeedPosition head_position;                // `after` may be greater: other history, or this node is behind
  std::string cluster_id;
  Revision revision = 0;          // all changes up to this revision have been read
  FeedPosition archive_position;  // the position of the archive; this node has deleted no later rows
  std::uint64_t last_purged_release_id =
      0;  // tombstones up to this release may be missing: store/state/purge_watermark.h
  bool is_caught_up() const {
    return end_position.release_id >= head_position.release_id && end_position.audit_id >= head_position.audit_id;
  }
};

// The latest positions, from one committed state.
struct FeedHead {
  FeedPosition position;
  std::string cluster_id;  // empty until the cluster is initialised
  Revision revision = 0;
  FeedPosition archive_position;  // see FeedBatch
};

class ChangeFeed {
 public:
  explicit ChangeFeed(Path state_file);  // `state_file` is the state file
  ~ChangeFeed();

  // The next batch after `after`. Does not wait for new commits. `timeout` at the deadline. One thread at a time.
  Result<FeedBatch> read_batch(const FeedPosition& after, const FeedReadOptions& options,
                               const Deadline& deadline) const;

  Result<FeedHead> read_head(const Deadline& deadline) const;

  // Calls `visitor` for every published config, and returns the position of that state. One committed state is held
  // during the call; an error of `visitor` ends it.
  Result<FeedPosition> for_each_published_config(const std::function<Result<>(FeedRelease)>& visitor,
                                                 const Deadline& deadline) const;

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace cc::state
