// Implements backup.restore_from, which starts a new cluster from a backup (decision 0049). The log decides whether the
// cluster is new and which node restores; see consensus::LogCallbacks::on_ready_to_restore_backup.
#pragma once

#include <stop_token>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "server/backup/backup_catalog.h"
#include "server/node/data_directory.h"
#include "server/node/settings/settings.h"

namespace cc::node {

// Fails if `requested` predates a restore and the latest backup follows it. The setting is then probably left over from
// that restore, and would discard everything since.
Result<> check_backup_not_superseded(const backup::Manifest& requested,
                                     const std::vector<backup::StoredBackup>& backups);

// Restores the backup into a staging directory while the node runs without data. Can block for a long time.
Result<> prepare_bootstrap_restore(const Settings& settings, const Clock& clock, const std::stop_token& stop);

// Installs the staged data, unless the node has acquired a log in the meantime. The node must be stopped.
Result<> commit_bootstrap_restore(const Settings& settings, const DataDirectory& directory);

}  // namespace cc::node
