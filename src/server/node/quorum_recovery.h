// Recovers a cluster that has permanently lost a majority of its voters. The node must be stopped.
#pragma once

#include <string>

#include "base/result.h"
#include "server/node/data_directory.h"
#include "server/node/settings/settings.h"
#include "store/consensus/log.h"

namespace cc::node {

// Returns the ID of the node's last log entry. The survivor with the latest entry is the one to recover. Fails with
// conflict if the data directory is in use or belongs to another node, and with not_found if it has no log.
Result<consensus::Log::EntryId> read_last_log_entry_id(const Settings& settings);

// Returns the value of raft.recover that recovers this node in its current state. Fails like read_last_log_entry_id().
Result<std::string> read_quorum_recovery_code(const Settings& settings);

// Recovers the node if raft.recover equals its recovery code, and returns whether it did. Call it at startup, before
// opening the log. The same write changes the code, so a leftover setting cannot trigger a second recovery.
Result<bool> recover_quorum_if_requested(const Settings& settings, const DataDirectory& directory);

// Makes the node the only member of a new cluster; see consensus::Log::force_new_cluster(). Fails like
// read_last_log_entry_id().
Result<consensus::Log::EntryId> force_new_cluster(const Settings& settings);

}  // namespace cc::node
