// Remembers which resources the latest commits changed, for clients that wait for any commit. Each I/O thread has its
// own instance. Not thread-safe.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <vector>

#include "model/changed_resources.h"
#include "model/types.h"
#include "server/identity/caller.h"

namespace cc::service {

class RecentCommits {
 public:
  // Records the commits in (from_revision, to_revision]. `changed_resources` is null if all data was replaced.
  void add(Revision from_revision, Revision to_revision, std::shared_ptr<const ChangedResourceSet> changed_resources);
  // Returns the resources changed after `revision`, and possibly some changed earlier. Omits scopes that the caller
  // cannot read. Returns nullopt if the caller must assume that anything has changed.
  std::optional<std::vector<ChangedResource>> changes_since(Revision revision, const identity::Caller& caller) const;

 private:
  struct Batch {
    Revision from_revision = 0, to_revision = 0;
    std::shared_ptr<const ChangedResourceSet> changed_resources;
  };
  std::deque<Batch> batches_;  // oldest first, without gaps
  Revision latest_revision_ = 0;
};

}  // namespace cc::service
