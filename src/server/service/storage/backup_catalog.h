// The backups known to this node, as the API and the console show them.
#pragma once

#include "base/result.h"
#include "contract/cluster/backups.h"

namespace cc::service {

class BackupCatalog {
 public:
  virtual ~BackupCatalog() = default;
  // Blocks while it reads the storage. May be called from any thread.
  virtual Result<contract::ListBackupsResponse> list_backups() = 0;
};

}  // namespace cc::service
