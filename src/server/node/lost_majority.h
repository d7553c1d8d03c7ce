// Recovery of a group whose majority of voters is permanently lost. The node must be stopped.
#pragma once

#include "base/result.h"
#include "server/node/settings/settings.h"
#include "store/consensus/log.h"

namespace cc::node {

// The last entry of the node's log. Recover the remaining node with the newest last entry.
// conflict   a process uses the data folder, or it belongs to another node
// not_found  the folder contains no log
Result<consensus::Log::LastEntry> end_of_log(const Settings& settings);

// Makes the node the only member of a new group: see consensus::Log::recover. Same errors as end_of_log().
Result<consensus::Log::LastEntry> recover_group(const Settings& settings);

}  // namespace cc::node
