// The state of a node together with the changes that are only in its log, as after the node was killed.
#pragma once

#include <optional>

#include "base/result.h"
#include "base/system/file.h"
#include "server/backup/scratch_directory.h"
#include "server/node/settings/settings.h"

namespace cc::node {

struct CompleteState {
  Path file;
  std::optional<backup::ScratchDirectory> scratch;  // Holds `file`, unless that is the node's own.
};

// Returns `state_file` itself if the log beside it has no later command, and otherwise a copy below `scratch_parent` to
// which they are applied. If the log cannot be read or applied, which may be the reason for a restore, it warns and
// returns `state_file`. Fails if there is no room for the copy. Changes no file of the node. Blocks.
Result<CompleteState> complete_state(const Path& state_file, const Path& scratch_parent);

// Builds the state from the log beside `state_file` alone, as the node would if that file were missing. A node that was
// restored and has not started yet has nothing else. Returns nullopt if the log does not have the whole state. Blocks.
Result<std::optional<CompleteState>> rebuild_state(const Path& state_file, const Path& scratch_parent);

// Returns complete_state() or, if the file is missing or unreadable, rebuild_state(). Fails with not_found if the node
// has no state.
Result<CompleteState> find_complete_state(const Settings& settings);

}  // namespace cc::node
