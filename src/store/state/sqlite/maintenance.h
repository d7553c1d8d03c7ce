// Maintenance that keeps the state file small and fast, while its node is running.
#pragma once

#include <cstdint>
#include <stop_token>

#include "base/result.h"
#include "base/system/file.h"

namespace cc::state {

struct FileSpace {
  std::uint64_t bytes = 0;       // size of the file
  std::uint64_t unused = 0;      // size of its free pages, which new data will use
  bool has_much_unused() const;  // whether there is enough unused space to return it to the disk
};
Result<FileSpace> file_space(const Path& file);

// Updates the statistics that SQLite uses to choose an index. When much of the file is unused, returns the space to the
// disk, a little at a time, so that a commit waits only some milliseconds. Returns the result. Ends early when `stop`
// is requested.
Result<FileSpace> maintain_file(const Path& file, const std::stop_token& stop);

// Empties the write-ahead log, which has earlier contents of the pages. Does not wait: false while it is in use.
Result<bool> empty_write_ahead_log(const Path& file);

}  // namespace cc::state
