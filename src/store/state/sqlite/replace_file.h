// Replaces the state's file by a copy of another SQLite file, so that a crash at any moment leaves either the old state
// or the new one:
//
//   1. the copy is made as <file>.incoming and synced              a crash: the old state; .incoming is removed
//   2. .incoming is verified, then renamed to <file>.restored      this rename decides
//   3. <file>-wal and -shm, which are the old state's, are removed  a crash: finished at the next start
//   4. .restored is renamed to <file>
#pragma once

#include <cstdint>
#include <stop_token>

#include "base/result.h"
#include "base/system/file.h"

namespace cc::state {

// Steps 1 and 2. corruption when the other file is not a valid state, unavailable once `stop` is requested: then
// nothing has changed.
Result<> prepare_file_replacement(const Path& file, const Path& source_file, std::uint32_t supported_command_version,
                                  const std::stop_token& stop);
// Steps 3 and 4. requires: no connection of this process writes to the file.
Result<> commit_file_replacement(const Path& file);
// At start: completes or discards an interrupted replacement.
Result<> recover_file_replacement(const Path& file);

}  // namespace cc::state
