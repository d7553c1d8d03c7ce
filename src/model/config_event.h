// The changes of a commit, in order of revision, for all consumers (views, watchers, projections).
#pragma once

#include <vector>

#include "model/types.h"

namespace cc {

// A change that watchers receive: a new release of a config, its tombstone, or a change of its gray releases.
struct ConfigEvent {
  Revision revision = 0;  // revision of the commit; greater than the release's if only its gray releases have changed
  ReleasePtr release;     // release->deleted is true for a tombstone
};

}  // namespace cc
