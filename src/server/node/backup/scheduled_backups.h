// Scheduled backups: the leader runs them as backup.schedule says, and reports their status.
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <optional>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "base/clock.h"
#include "base/system/file.h"
#include "server/backup/backup_catalog.h"
#include "server/backup/storage.h"
#include "server/node/settings/settings.h"

namespace cc::node {

// Opens the storage in backup.storage. A folder is backups/ under data_dir unless a path is configured. Credentials
// of an object store that are not configured are read from the environment variables of the provider's programs.
Result<std::shared_ptr<backup::Storage>> open_storage(const Settings& settings, const Clock& clock,
                                                      const std::stop_token& stop = {});
// Finds a backup by the path of a file, by its name in the storage, or by the name that `backup list` shows.
Result<backup::File> find_backup(const Settings& settings, const std::string& name, const Clock& clock,
                                 const std::stop_token& stop = {});
// The backups in the storage of the timeline whose state is in the file `state`, and unreadable ones.
Result<std::vector<backup::StoredBackup>> own_backups(const std::shared_ptr<backup::Storage>& storage,
                                                      const std::string& key, const Path& state, Wall now);
backup::Retention retention_of(const Settings& settings);
// The age of backups by the cluster clock in that state file; 0 for every revision if the file cannot be read.
backup::Age age_by(const Path& state);

class ScheduledBackups {
 public:
  // Starts a thread that reads the status from the storage: now, and then every 15 minutes.
  ScheduledBackups(const Settings& settings, const Path& state, const Clock& clock);

  // A job of the leader. Creates the scheduled backups, verifies them (verify_backup()), regularly starts a node that
  // is restored from one, and deletes backups by the retention settings. Several missed backups are made up for by one.
  // A backup that becomes due while another is running is skipped and logged. Failures are retried, at the next
  // scheduled time at the latest. While a backup of a copy of this cluster is the latest, one is due.
  void run(const std::stop_token& stop);

  // Counts since the node's start, and figures of the backups in the storage. Thread-safe.
  struct Status {
    std::optional<Wall> success, attempt, verified;  // time of the last one
    std::optional<Wall> restore_failure;             // time of the last failed trial restore
    std::uint64_t bytes = 0;                         // size of the last verified backup
    std::chrono::milliseconds took{};
    std::uint64_t successes = 0, failures = 0;
  };
  Status status() const;

 private:
  using Storage = std::shared_ptr<backup::Storage>;
  void list_regularly(const std::stop_token& stop);
  Result<> make(const Storage& storage, const std::stop_token& stop);
  Result<std::vector<backup::StoredBackup>> look(const Storage& storage);
  bool must_answer_copy();
  void trial_restore_if_due(const std::vector<backup::StoredBackup>& all, const std::stop_token& stop);
  void tidy(const Storage& storage, const std::stop_token& stop);
  void remove_unless_verified(const Storage& storage, const std::string& name);

  const Settings& settings_;
  const Path state_;
  const Clock& clock_;
  std::string unverified_;  // name of the latest backup, if its verification has failed; only for run()
  mutable std::mutex mutex_;
  Status status_;                                // guarded by mutex_
  std::uint64_t look_in_status_ = 0;             // guarded by mutex_
  std::string outranking_copy_, reported_copy_;  // ids of timelines; guarded by mutex_
  Wall copy_restored_{};                         // when outranking_copy_ began; guarded by mutex_
  std::atomic<std::uint64_t> looks_begun_ = 0;
  std::jthread lister_;
};

}  // namespace cc::node
