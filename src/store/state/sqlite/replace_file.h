// Replaces the state file with a copy of another one, so that a crash at any point leaves either the old state or the
// new one:
//
//   1. Copy the source to <file>.incoming and sync it.
//   2. Verify the copy and rename it to <file>.restored. This rename is the commit point.
//   3. Remove <file>-wal and <file>-shm, which belong to the old state.
//   4. Rename <file>.restored to <file>.
//
// After a crash before the commit point, recovery discards the copy. After a later one, it repeats steps 3 and 4.
#pragma once

#include <cstdint>
#include <stop_token>

#include "base/result.h"
#include "base/system/file.h"

namespace cc::state {

// Performs steps 1 and 2. Fails with corruption if the source is not a valid state, or with unavailable once `stop` is
// requested. In both cases nothing has changed.
Result<> prepare_file_replacement(const Path& state_file, const Path& source_file,
                                  std::uint32_t supported_command_version, const std::stop_token& stop);
// Performs steps 3 and 4. No connection in this process may be writing the file.
Result<> commit_file_replacement(const Path& state_file);
// Completes or discards an interrupted replacement. Call it before opening the file.
Result<> recover_file_replacement(const Path& state_file);

}  // namespace cc::state
