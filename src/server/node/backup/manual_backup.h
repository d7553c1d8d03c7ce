// Backs up a node's data directory without the node, which may be running.
#pragma once

#include <string>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "server/backup/backup.h"
#include "server/node/settings/settings.h"

namespace cc::node {

// Returns the path of the node's state, or fails with not_found.
Result<Path> find_state_file(const Settings& settings);

struct ManualBackup : backup::CreateBackupResult {
  std::vector<std::string> recovery_users;  // see find_recovery_passwords()
};
// Backs up the state in the node's data directory; see backup::create_backup(). An empty `destination` is the
// configured storage. Fails with not_found if there is no state.
Result<ManualBackup> create_backup(const Settings& settings, const Path& destination, bool encrypt, const Clock& clock,
                                   const backup::ProgressCallback& on_progress = {},
                                   const backup::ProgressCallback& on_upload_progress = {});

}  // namespace cc::node
