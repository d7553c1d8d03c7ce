// What the API says about backups: those in the storage, the time of the next one, and whether they fail.
#pragma once

#include "server/node/backup/backup_scheduler.h"
#include "server/node/settings/settings.h"
#include "server/service/storage/backup_catalog.h"

namespace cc::node {

// Moves the backups in the history of the node to the front, if its state is on this machine. Those of a copy have
// higher revisions, but are not later.
void sort_current_timeline_first(std::vector<backup::StoredBackup>& backups, const Settings& settings);

class StoredBackupCatalog final : public service::BackupCatalog {
 public:
  // `scheduler`: the scheduled backups; null if they are disabled. The arguments must outlive this object.
  StoredBackupCatalog(const Settings& settings, const BackupScheduler* scheduler, const Clock& clock)
      : settings_(settings), scheduler_(scheduler), clock_(clock) {}

  Result<contract::ListBackupsResponse> list_backups() override;
  contract::BackupStatus status() const override;

 private:
  const Settings& settings_;
  const BackupScheduler* scheduler_;
  const Clock& clock_;
};

}  // namespace cc::node
