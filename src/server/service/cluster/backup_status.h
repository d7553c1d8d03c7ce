// The status of the scheduled backups, which only the leader knows, for any node.
#pragma once

#include <optional>
#include <string>

#include "base/async/task.h"
#include "contract/cluster/nodes.h"
#include "server/service/context.h"

namespace cc::service {

// Returns nullopt if the leader does not respond by `deadline`. Checks no permissions.
Task<std::optional<contract::BackupStatus>> fetch_backup_status(ServiceContext& services, NodeId leader,
                                                                SteadyTime deadline);

// Returns this node's serialized response to a peer's query. `backups` is null if this node has none.
std::string handle_backup_status_request(const BackupCatalog* backups);

}  // namespace cc::service
