// Reads the commands in a node's log without the node.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/system/file.h"

namespace cc::consensus {

struct StoredCommand {
  std::uint64_t index = 0;
  std::string bytes;
};

struct StoredCommands {
  Path snapshot_file{};  // The state that they follow, if they start at the log's snapshot and that has a file.
  std::vector<StoredCommand> commands{};
};

// Returns the commands after the index `after`, or else after the log's snapshot, including those that may not be
// committed. Returns nothing if the log cannot continue from there. It works on a copy in the directory `scratch`,
// which it creates, so it changes nothing in `log_directory`. Blocks.
Result<StoredCommands> read_stored_commands(const Path& log_directory, std::optional<std::uint64_t> after,
                                            const Path& scratch);

}  // namespace cc::consensus
