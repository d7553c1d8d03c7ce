// Maintenance that keeps the state file small and fast, while its node is running.
#pragma once

#include <cstdint>
#include <stop_token>

#include "base/result.h"
#include "base/system/file.h"

namespace cc::state {

struct FileUsage {
  std::uint64_t total_bytes = 0;  // size of the file
  std::uint64_t free_bytes = 0;   // size of its free pages, which new data will use
  bool should_vacuum() const;     // whether there is enough unused space to return it to the disk
};
Result<FileUsage> read_file_usage(const Path& file);

// Updates the statistics that SQLite uses to choose an index. When much of the file is unused, returns the space to the
// disk, a little at a time, so that a commit waits only some milliseconds. Returns the result. Ends early when `stop`
// is requested.
Result<FileUsage> analyze_and_vacuum(const Path& file, const std::stop_token& stop);

// Empties the write-ahead log, which has earlier contents of the pages. Does not wait: false while it is in use.
Result<bool> try_truncate_wal(const Path& file);

}  // namespace cc::state
