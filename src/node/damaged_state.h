// A state that is damaged, or differs from that of the majority, is moved to a folder of its own. The node then starts
// as one that has lost its state.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/result.h"
#include "base/system/file.h"
#include "node/data_folder.h"

namespace cc::node {

inline constexpr std::string_view kDamagedStateFolder = "damaged-state";  // in the data folder

// Replaces the previous content of that folder. corruption, without a change, if the node has no log: it would start as
// a new node. requires: the state is closed
Result<> set_damaged_state_aside(const DataFolder& folder, const std::string& why);

// When that was last done; nullopt if the folder does not exist.
std::optional<Wall> damaged_state_set_aside_at(const Path& data_dir);

}  // namespace cc::node
