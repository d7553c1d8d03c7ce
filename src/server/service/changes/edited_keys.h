// The keys that a change edits.
#pragma once

#include <optional>
#include <vector>

#include "base/async/deadline.h"
#include "documents/diff/key_diff.h"
#include "model/changes/change.h"
#include "store/state/queries/queries.h"

namespace cc::service {

// Compares the edit with the release that it replaces. With the `number` 0, the change is not stored yet, and
// Edit::content is used. Returns nullopt if the keys are secret or not known. Checks no permissions. Blocks.
std::optional<std::vector<ChangedKey>> find_edited_keys(const state::Queries& queries, ChangeNumber number,
                                                        const Edit& edit, const Deadline& deadline);

}  // namespace cc::service
