#pragma once

#include <string>
#include <vector>

#include "model/types.h"

namespace cc {

// A committed change to one config: a new release, a deletion, or a new overlay. Views, watchers and
// projections receive these events in revision order.
struct ConfigChangeEvent {
  Revision revision = 0;     // The commit's revision. Exceeds the release's if only the overlay changed.
  ReleasePtr release;        // A deletion is a tombstone, which has `deleted` set.
  std::string zstd_frame{};  // The content as the state has compressed it, or empty.
};

}  // namespace cc
