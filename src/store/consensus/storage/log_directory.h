// The directory of the log: the node and the member that it belongs to, and its repair after a crash.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "base/result.h"
#include "base/system/file.h"
#include "store/consensus/log.h"

namespace cc::consensus {

// A random id for a data directory, greater than every make_placeholder_member_id().
MemberId generate_member_id();

// The caller ensures that only one process uses the directory.
class LogDirectory {
 public:
  // Creates the directory if needed, and assigns it to `node` permanently. `member`: the member id of a new directory;
  // 0: a random one. conflict when the directory belongs to another node.
  static Result<LogDirectory> open(const Path& path, const NodeId& node, MemberId member = 0);

  const Path& path() const { return path_; }
  MemberId member_id() const { return member_id_; }

  // Repairs what a crash left. Returns whether there is a log; corruption when its end is corrupt.
  Result<bool> recover() const;

  // An entry that is known to be committed, stored beside the log at the last change of members. 0: none.
  Result<Index> read_commit_index() const;
  Result<> save_commit_index(Index index) const;

  std::uint64_t log_bytes() const noexcept;  // on disk, without the snapshots

 private:
  LogDirectory(Path path, MemberId member) : path_(std::move(path)), member_id_(member) {}
  Path path_;
  MemberId member_id_;
};

}  // namespace cc::consensus
