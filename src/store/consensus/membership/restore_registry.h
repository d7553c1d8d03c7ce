// Detects a node that was restored from a backup a second time while the others kept running.
//
// Restored nodes derive their member IDs from the backup (initial_members_from_backup), so such a node has its old ID
// but has lost what it acknowledged. Each restored directory therefore also gets a random restore ID, and peers that
// know the first one reject the second.
#pragma once

#include <cstdint>
#include <map>

#include "base/result.h"
#include "base/system/file.h"
#include "store/consensus/log.h"
#include "store/consensus/transport/network.h"

namespace cc::consensus {

// Stored in a file in the log directory. Log thread only; methods may block on disk I/O.
class RestoreRegistry {
 public:
  explicit RestoreRegistry(const Path& directory) : file_(directory / "restored") {}

  // Generates and stores the restore ID of this node's newly restored directory.
  Result<> assign_restore_id(MemberId self);
  // Returns 0 if the member was not restored, or its restore ID is unknown.
  std::uint64_t find_restore_id(MemberId member);
  // Stores the first restore ID seen for each member. Fails with `conflict` if the member later presents a different
  // one, or with an I/O error.
  Result<> register_peer(const NodeInfo& peer);

 private:
  Result<> load();
  Result<> add(MemberId member, std::uint64_t restore_id);

  Path file_;
  bool loaded_ = false;
  std::map<MemberId, std::uint64_t> restore_ids_;
};

}  // namespace cc::consensus
