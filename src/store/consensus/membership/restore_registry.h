// Remembers the data directories of restored nodes.
//
// Nodes that begin with the same backup derive their member ids from it (initial_members_from_backup). A node that is
// restored a second time, while the others continue, has its old id but not what it had acknowledged. So each restored
// directory also has a random number, and nodes that know the first number reject the second.
#pragma once

#include <cstdint>
#include <map>

#include "base/result.h"
#include "base/system/file.h"
#include "store/consensus/log.h"
#include "store/consensus/transport/network.h"

namespace cc::consensus {

// Kept in the directory of the log. Log thread only.
class RestoreRegistry {
 public:
  explicit RestoreRegistry(const Path& directory) : file_(directory / "restored") {}

  // For a log that begins with a backup: generates the number of its directory.
  Result<> generate_restore_id(MemberId self);
  // 0: the member's directory was not restored, or its number is not known.
  std::uint64_t find_restore_id(MemberId member);
  // Stores the first number of each member on disk. conflict when the member comes with another number later; an I/O
  // error when the number cannot be stored.
  Result<> register_peer(const NodeInfo& peer);

 private:
  Result<> load();
  Result<> add(MemberId member, std::uint64_t restore_id);

  Path file_;
  bool loaded_ = false;
  std::map<MemberId, std::uint64_t> restore_ids_;
};

}  // namespace cc::consensus
