// What is left on the voters' hosts after an installation was destroyed or has lost its data: the nodes' own backups.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "operations/deploy/steps/data_restore.h"
#include "operations/deploy/steps/executor.h"

namespace cc::deploy {

struct StoredData {
  bool has_cluster = false;           // Whether any voter has data.
  std::vector<RemoteBackup> backups;  // The latest first, without revisions. Omits those in an object store.
};
// Asks the hosts of all voters, and fails if one cannot be reached: it may have the only data, or the latest backup.
Result<StoredData> inspect_stored_data(const HostContext& hosts);

// Returns the backup with this name, or for "latest" the latest one. Fails with not_found.
Result<RemoteBackup> select_stored_backup(const StoredData& stored, std::string_view name);

// Fails with conflict if the voters would start a new cluster beside the backups of an earlier one, and the topology
// does not decide with backup.restore_from. A node makes that check too, but sees only the backups on its own host.
// Hosts that cannot be reached are left to the steps.
Result<> check_no_backups_ignored(const HostContext& hosts);

// A script for root that moves the backups in the data directory on `host` to kDefaultBackupDirectory.
std::string move_backups_out_of_data_script(const Topology& topology, const std::string& host);

}  // namespace cc::deploy
