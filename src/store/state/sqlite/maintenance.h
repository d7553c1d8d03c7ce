// Keeps the state file small and fast while its node is running. Each function opens its own connection and blocks.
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

// Updates the query planner's statistics. If much of the file is unused, also shrinks it, in steps small enough to
// delay a commit by only a few milliseconds. Returns the resulting usage. Stops early when `stop` is requested.
Result<FileUsage> analyze_and_vacuum(const Path& file, const std::stop_token& stop);

// Shrinks the file by all its free pages, which hold deleted data. Works in the same steps.
Result<> remove_free_pages(const Path& file, const std::stop_token& stop);

// Truncates the write-ahead log, which holds old contents of pages. Returns false instead of waiting if it is in use.
Result<bool> try_truncate_wal(const Path& file);

}  // namespace cc::state
