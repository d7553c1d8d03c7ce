// What the latest commits have touched, for clients that wait for any commit. One for each I/O thread.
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
  // The commits after the revision `from_revision`, up to `to_revision`. `changed_resources` is null if all data was
  // replaced.
  void add(Revision from_revision, Revision to_revision, std::shared_ptr<const ChangedResourceSet> changed_resources);
  // By the commits after this revision, and perhaps by some before; without the places that the caller may not read.
  // Nothing if that is not known.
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
