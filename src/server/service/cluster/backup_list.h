// The backups known to this node, as the API and the console show them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/async/deadline.h"
#include "base/clock.h"
#include "base/result.h"
#include "model/types.h"

namespace cc::service {

struct KnownBackup {
  std::string name;
  Wall time{};
  Revision revision = 0;
  std::uint64_t bytes = 0;
  std::optional<Wall> verified, restored;  // when all rows were checked; when a test restore started a node from it
  std::string trouble;                     // the reason why it cannot be read; time and revision are then unknown
};

struct BackupReport {
  std::string schedule;              // as a cron expression; "": no schedule
  std::optional<Wall> next;          // when the next backup is due; the leader makes it
  std::string where;                 // name of the folder or object store
  std::vector<KnownBackup> backups;  // newest first
  // For backups of this node since its start. Backups that another leader made are not counted.
  std::optional<Wall> last_attempt;
  std::uint64_t successes = 0, failures = 0;
};

class BackupList {
 public:
  virtual ~BackupList() = default;
  // Any thread. Blocks while it reads the storage.
  virtual Result<BackupReport> report() = 0;
};

}  // namespace cc::service
