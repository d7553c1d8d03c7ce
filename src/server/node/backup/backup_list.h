// The response of GET /v1/backups: the backups in the storage, and the time of the next one.
#pragma once

#include "server/node/backup/scheduled_backups.h"
#include "server/node/settings/settings.h"
#include "server/service/cluster/backup_list.h"

namespace cc::node {

// Moves the backups in the history of the node to the front, if its state is on this machine. Those of a copy have
// higher revisions, but are not later.
void put_own_first(std::vector<backup::StoredBackup>& all, const Settings& settings);

class StoredBackupList final : public service::BackupList {
 public:
  // `made`: the scheduled backups; null if they are disabled. The arguments must outlive this object.
  StoredBackupList(const Settings& settings, const ScheduledBackups* made, const Clock& clock)
      : settings_(settings), made_(made), clock_(clock) {}

  Result<contract::BackupReport> report() override;

 private:
  const Settings& settings_;
  const ScheduledBackups* made_;
  const Clock& clock_;
};

}  // namespace cc::node
