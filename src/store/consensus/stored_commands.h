// Reads the commands in a node's log without the node.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/system/file.h"

namespace cc::consensus {

struct StoredCommand {
  std::uint64_t index = 0;
  std::string bytes;
};

// Returns the commands after the index `after`, including those that may not be committed. It works on a copy in the
// empty directory `scratch`, so it changes nothing in `log_directory`. Returns none if the log no longer reaches back
// that far. Blocks.
Result<std::vector<StoredCommand>> read_stored_commands(const Path& log_directory, std::uint64_t after,
                                                        const Path& scratch);

}  // namespace cc::consensus
