// The log directory: which node and member own it, and its recovery after a crash.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "base/result.h"
#include "base/system/file.h"
#include "store/consensus/log.h"

namespace cc::consensus {

// Returns a random member ID for a new data directory, greater than any placeholder ID.
MemberId generate_member_id();

// Methods block on disk I/O. There is no locking: the caller must ensure that only one process uses the directory.
class LogDirectory {
 public:
  // Creates the directory if needed, and assigns it permanently to `node`. A new directory gets the ID `member`, or a
  // random one if that is 0. Fails with `conflict` if the directory belongs to another node.
  static Result<LogDirectory> open(const Path& path, const NodeId& node, MemberId member = 0);

  const Path& path() const { return path_; }
  MemberId member_id() const { return member_id_; }

  // Cleans up after a crash, and returns whether a log exists. Fails with `corruption` if the end of the log is
  // corrupt.
  Result<bool> recover_if_exists() const;

  // Returns the commit index saved at the last membership change, or 0 if there is none.
  Result<Index> read_commit_index() const;
  Result<> save_commit_index(Index index) const;

  std::uint64_t log_bytes() const noexcept;  // on disk, without the snapshots

 private:
  LogDirectory(Path path, MemberId member) : path_(std::move(path)), member_id_(member) {}
  Path path_;
  MemberId member_id_;
};

}  // namespace cc::consensus
