// A state that is corrupt, or differs from that of the majority, is moved to a directory of its own. The node then
// starts as one that has lost its state.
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

// Replaces the previous content of that directory. corruption, without a change, if the node has no log: it would start
// as a new node. requires: the state is closed
Result<> quarantine_state(const DataDirectory& directory, const std::string& reason);

// Call it when the node has started. From then on, the old state is not put back.
Result<> confirm_state_replaced(const Path& data_dir);

// Reverts quarantine_state() for a node that cannot get another state: its undamaged pages may be the only copy
// of recent changes, and the fault may have been a passing one. false, without a change, if no state waits for its
// replacement. requires: the state is closed
Result<bool> restore_quarantined_state(const DataDirectory& directory);

// When a state was last set aside; nullopt if the directory does not exist.
std::optional<Timestamp> last_quarantine_time(const Path& data_dir);

}  // namespace cc::node
