// Reads a directory of access files, and checks all that needs no server.
#pragma once

#include <vector>

#include "base/clock.h"
#include "cli/access/record.h"

namespace cc::access_files {

struct Directory {
  Path path{};
  Records records{};
  bool has_global_file = false;
};

// Returns the access files below `path`. Fails with invalid_argument for a symbolic link, and for a YAML file with any
// other name, since ignoring it could prune what it declares. Skips hidden directories such as .git.
Result<std::vector<FileName>> list_access_files(const Path& path);

// Leaves out freeze times and access keys that ended before `now`. Fails with invalid_argument, naming the file and the
// line of each problem.
Result<Directory> read_directory(const Path& path, Timestamp now);

}  // namespace cc::access_files
