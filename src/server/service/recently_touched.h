// What the latest commits have touched, for clients that wait for any commit. One for each I/O thread.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <vector>

#include "model/touched.h"
#include "model/types.h"
#include "server/identity/caller.h"

namespace cc::service {

class RecentlyTouched {
 public:
  // The commits after the revision `before`, up to `after`. `touched` is null if all data was replaced.
  void add(Revision before, Revision after, std::shared_ptr<const TouchedSet> touched);
  // By the commits after this revision, and perhaps by some before; without the places that the caller may not read.
  // Nothing if that is not known.
  std::optional<std::vector<Touched>> since(Revision revision, const identity::Caller& caller) const;

 private:
  struct Batch {
    Revision before = 0, after = 0;
    std::shared_ptr<const TouchedSet> touched;
  };
  std::deque<Batch> batches_;  // oldest first, without gaps
  Revision newest_ = 0;
};

}  // namespace cc::service
