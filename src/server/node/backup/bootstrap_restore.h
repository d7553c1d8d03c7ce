// backup.restore_from: a new cluster begins with a backup (decision 0049). The log decides whether the cluster is new,
// and which node restores: consensus::LogCallbacks::may_restore.
#pragma once

#include <stop_token>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "server/backup/backup_catalog.h"
#include "server/node/data_directory.h"
#include "server/node/settings/settings.h"

namespace cc::node {

// The backup that `latest` means. Fails if there is none, and if that is in doubt: a later file cannot be read, or
// there are backups of several clusters, such as an original and its copy. `backups`: from backup::list().
Result<backup::FileRef> select_latest_backup(const std::vector<backup::StoredBackup>& backups);

// Fails if the latest backup was made after a restore, and the wanted one is from before it. Then the setting is
// probably left from that restore, and would discard all that has happened since.
Result<> check_backup_not_superseded(const backup::Manifest& requested,
                                     const std::vector<backup::StoredBackup>& backups);

// Restores the backup into a directory of its own, while the node runs without data. It may take long.
Result<> prepare_bootstrap_restore(const Settings& settings, const Clock& clock, const std::stop_token& stop);

// After the node has stopped: makes the prepared data those of the node, unless it has got a log in the meantime.
Result<> commit_bootstrap_restore(const Settings& settings, const DataDirectory& directory);

}  // namespace cc::node
