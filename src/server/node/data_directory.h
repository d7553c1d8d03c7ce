// The data directory of a node. One process at a time holds its lock, and only that process may read, migrate, repair
// or replace what is in the directory.
#pragma once

#include <chrono>
#include <utility>

#include "base/result.h"
#include "base/system/file.h"
#include "base/system/unique_fd.h"

namespace cc::node {

// Returns conflict, with instructions, if a 1.x release wrote the data directory. Changes nothing and needs no lock.
// Call it before any other access: even taking the lock or reading the state with SQLite writes to the directory.
Result<> check_data_directory_version(const Path& path);

// Holds the lock until destroyed. Must outlive everything that uses the directory.
class DataDirectory {
 public:
  // Locks the directory, creating it with mode 0700 if necessary. Blocks for up to `lock_timeout` while another
  // process, such as one that was just killed, holds the lock, and then fails with conflict, naming its PID. Fails with
  // unavailable if the directory cannot be created or written.
  static Result<DataDirectory> open(const Path& path, std::chrono::milliseconds lock_timeout = {});

  const Path& path() const { return path_; }

 private:
  DataDirectory(Path path, UniqueFd lock) : path_(std::move(path)), lock_(std::move(lock)) {}
  Path path_;
  UniqueFd lock_;
};

}  // namespace cc::node
