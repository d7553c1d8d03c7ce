// The backups known to this node, as the API and the console show them.
#pragma once

#include "base/result.h"
#include "contract/cluster/backups.h"
#include "contract/cluster/nodes.h"

namespace cc::service {

class BackupCatalog {
 public:
  virtual ~BackupCatalog() = default;
  // Blocks while it reads the storage, and fails with unavailable within seconds if it cannot. Thread-safe.
  virtual Result<contract::ListBackupsResponse> list_backups() = 0;
  // Does not block. Thread-safe.
  virtual contract::BackupStatus status() const = 0;
};

}  // namespace cc::service
