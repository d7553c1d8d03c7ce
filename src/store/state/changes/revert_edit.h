// Takes one edit out of a config that has been published again since. Experiments and the leader's rollback share it,
// so that what is published is what was tested.
#pragma once

#include <memory>

#include "base/async/deadline.h"
#include "model/types.h"

namespace cc::state {

// Returns `published` without the edit from `before` to `after`, and with all later ones. Returns null if a later one
// has changed the same keys, or if the releases cannot be merged: secrets, tombstones and different formats.
std::shared_ptr<Release> revert_edit(const Release& before, const Release& after, const Release& published,
                                     const Deadline& deadline = {});

}  // namespace cc::state
