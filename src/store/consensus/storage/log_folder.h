// The folder of the log: the node and the member that it belongs to, and its repair after a crash.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "base/result.h"
#include "base/system/file.h"
#include "store/consensus/log.h"

namespace cc::consensus {

// A random id for a data folder, greater than every placeholder().
MemberId new_member();

// The caller ensures that only one process uses the folder.
class LogFolder {
 public:
  // Creates the folder if needed, and assigns it to `node` permanently. `member`: the member id of a new folder; 0: a
  // random one. conflict when the folder belongs to another node.
  static Result<LogFolder> open(const Path& path, const NodeId& node, MemberId member = 0);

  const Path& path() const { return path_; }
  MemberId member() const { return member_; }

  // Repairs what a crash left. Returns whether there is a log; corruption when its end is damaged.
  Result<bool> prepare() const;

  // An entry that is known to be committed, stored beside the log at the last change of members. 0: none.
  Result<Index> committed() const;
  Result<> set_committed(Index index) const;

  std::uint64_t log_bytes() const noexcept;  // on disk, without the snapshots

 private:
  LogFolder(Path path, MemberId member) : path_(std::move(path)), member_(member) {}
  Path path_;
  MemberId member_;
};

}  // namespace cc::consensus
