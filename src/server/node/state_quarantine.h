// Quarantines a state that is corrupt or has diverged from the majority, by moving it to a separate directory. The node
// then starts as if it had lost its state.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/result.h"
#include "base/system/file.h"
#include "server/node/data_directory.h"

namespace cc::node {

inline constexpr std::string_view kQuarantineDirectory = "damaged-state";  // in the data directory

// Moves the state, which must be closed, into quarantine, replacing any earlier one. If the node has no log, fails with
// corruption and changes nothing, because it would then start as a new node.
Result<> quarantine_state(const DataDirectory& directory, const std::string& reason);

// Call it once the node has started. After that, try_restore_quarantined_state() does nothing.
Result<> finalize_state_quarantine(const Path& data_dir);

// Undoes quarantine_state() for a node that cannot obtain another state: the intact pages may be the only copy of
// recent changes, and the fault may have been transient. Returns false if no state is awaiting replacement. The state
// must be closed.
Result<bool> try_restore_quarantined_state(const DataDirectory& directory);

// Returns nullopt if nothing is in quarantine.
std::optional<Timestamp> last_quarantine_time(const Path& data_dir);

}  // namespace cc::node
