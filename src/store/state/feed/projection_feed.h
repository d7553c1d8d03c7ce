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

// The newest release and audit record that were read.
struct FeedPosition {
  std::uint64_t release = 0, audit = 0;
  bool operator==(const FeedPosition&) const = default;
};

// Whether `a` lacks a release or an audit record that `b` has.
inline bool precedes(const FeedPosition& a, const FeedPosition& b) {
  return a.release < b.release || a.audit < b.audit;
}

struct FeedRelease {
  std::uint64_t id = 0;
  ReleasePtr release;  // may be a tombstone
  // Set in a batch. They matter for what a migration has brought, which has its times from the other product.
  Wall committed{};
  bool is_only_history = false;  // no client must get it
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

struct FeedLimits {
  std::size_t releases = 2000, audits = 4000;
  std::uint64_t bytes = 8 << 20;  // size of the contents; at least one release is read, whatever its size
  bool hierarchy = false;         // also returns the hierarchy if it has not changed
  bool gray_contents = false;
};

// All data is from one committed state.
struct FeedBatch {
  std::vector<FeedRelease> releases;
  std::vector<AuditRecord> audits;
  // If the limits ask for them: those that have begun or ended with `audits`, each once.
  std::vector<FeedGrayContent> gray_contents{};
  std::optional<ConfigHierarchy> hierarchy;  // complete; set if the batch may have changed it
  FeedPosition until;                        // the last position in this batch
  FeedPosition newest;                       // `after` may be greater: other history, or this node is behind
  std::string cluster_id;
  Revision revision = 0;        // all changes up to this revision have been read
  FeedPosition archived;        // the position of the archive; this node has deleted no later rows
  std::uint64_t forgotten = 0;  // tombstones up to this release may be missing: store/state/forgotten.h
  bool all() const { return until.release >= newest.release && until.audit >= newest.audit; }
};

// The newest positions, from one committed state.
struct FeedNewest {
  FeedPosition at;
  std::string cluster_id;  // empty until the cluster is initialised
  Revision revision = 0;
  FeedPosition archived;  // see FeedBatch
};

class ChangeFeed {
 public:
  explicit ChangeFeed(Path file);  // `file` is the state file
  ~ChangeFeed();

  // The next batch after `after`. Does not wait for new commits. `timeout` at the deadline. One thread at a time.
  Result<FeedBatch> read(const FeedPosition& after, const FeedLimits& limits, const Deadline& until) const;

  Result<FeedNewest> newest(const Deadline& until) const;

  // Calls `each` for every published config, and returns the position of that state. One committed state is held during
  // the call; an error of `each` ends it.
  Result<FeedPosition> published(const std::function<Result<>(FeedRelease)>& each, const Deadline& until) const;

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace cc::state
