// Recovery of a group whose majority of voters is permanently lost. The node must be stopped.
#pragma once

#include <string>

#include "base/result.h"
#include "server/node/data_directory.h"
#include "server/node/settings/settings.h"
#include "store/consensus/log.h"

namespace cc::node {

// The last entry of the node's log. Recover the remaining node with the latest last entry.
// conflict   a process uses the data directory, or it belongs to another node
// not_found  the directory contains no log
Result<consensus::Log::EntryId> read_last_log_entry(const Settings& settings);

// The value of raft.recover that recovers this node in its present state. Same errors as read_last_log_entry().
Result<std::string> read_recovery_code(const Settings& settings);

// At the start, before the log is opened: recovers the node if raft.recover is its read_recovery_code(). Returns
// whether it did. Recovering changes the code, in the same write.
Result<bool> recover_if_requested(const Settings& settings, const DataDirectory& directory);

// Makes the node the only member of a new group: see consensus::Log::recover. Same errors as read_last_log_entry().
Result<consensus::Log::EntryId> force_new_cluster(const Settings& settings);

}  // namespace cc::node
