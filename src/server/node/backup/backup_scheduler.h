// Scheduled backups: the leader runs them as backup.schedule says, and reports their status.
#pragma once

#include <array>
#include <atomic>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "base/clock.h"
#include "base/mutex.h"
#include "base/system/file.h"
#include "server/backup/backup_catalog.h"
#include "server/backup/storage.h"
#include "server/node/settings/settings.h"

namespace cc::node {

// Opens the storage in backup.storage. A directory is backups/ under data_dir unless a path is configured. Credentials
// of an object store that are not configured are read from the environment variables of the provider's programs.
Result<std::shared_ptr<backup::Storage>> open_backup_storage(const Settings& settings,
                                                             const std::stop_token& stop = {});
// Like open_backup_storage(), but requests give up within seconds, because a user is waiting.
Result<std::shared_ptr<backup::Storage>> open_backup_storage_for_request(const Settings& settings);
// Lists the stored backups that belong to the timeline of `state_file`, plus any unreadable ones.
Result<std::vector<backup::StoredBackup>> list_current_timeline_backups(const std::shared_ptr<backup::Storage>& storage,
                                                                        const std::string& encryption_key,
                                                                        const Path& state_file, Timestamp now);
backup::RetentionPolicy make_backup_retention_policy(const Settings& settings);
// The age of backups by the cluster clock in that state file; 0 for every revision if the file cannot be read.
backup::RevisionAgeFn make_revision_age_function(const Path& state_file);

class BackupScheduler {
 public:
  // Starts a thread that reads the status from the storage: now, and then every 15 minutes. During run(),
  // it also checks each minute that the storage responds.
  BackupScheduler(const Settings& settings, const Path& state_file, const Clock& clock);

  // Runs as a leader job. Creates and verifies the scheduled backups, periodically does a trial restore, and applies
  // the retention policy. One backup makes up for any number of missed ones. A backup that falls due while another is
  // running is skipped and logged. Failures are retried no later than the next scheduled time. A backup is also due
  // while the latest one comes from a clone of this cluster.
  void run(const std::stop_token& stop);

  struct Failure {
    Timestamp since;
    Error error;  // the latest one, which says what has failed
  };
  // Counts since the node's start, and figures of the backups in the storage. Thread-safe.
  struct Status {
    std::optional<Timestamp> last_success_at, last_attempt_at, last_verified_at;
    std::optional<Timestamp> last_restore_test_failure_at;  // time of the last failed trial restore
    std::uint64_t last_size_bytes = 0;                      // size of the last verified backup
    std::chrono::milliseconds last_duration{};
    std::uint64_t success_count = 0, failure_count = 0;
  };
  Status status() const;
  // Returns the gravest failure that has not been followed by a success. It only describes the cluster while this node
  // leads. Thread-safe.
  std::optional<Failure> current_failure() const;

 private:
  using StoragePtr = std::shared_ptr<backup::Storage>;
  enum Activity : unsigned char { kBackingUp, kListing, kRestoring, kActivityCount };  // the gravest first
  void set_failure(Activity activity, Error error);
  void clear_failure(Activity activity);
  // Fails if backups cannot be scheduled at all.
  Result<> run_schedule(const std::stop_token& stop);
  void run_refresh_loop(const std::stop_token& stop);
  Result<> create_and_verify(const StoragePtr& storage, const std::stop_token& stop);
  Result<std::vector<backup::StoredBackup>> refresh_backup_list(const StoragePtr& storage);
  bool should_supersede_clone();
  void trial_restore_if_due(const std::vector<backup::StoredBackup>& backups, const std::stop_token& stop);
  void run_post_backup_tasks(const StoragePtr& storage, const std::stop_token& stop);
  void remove_unless_verified(const StoragePtr& storage, const std::string& name);

  const Settings& settings_;
  const Path state_file_;
  const Clock& clock_;
  std::string unverified_backup_name_;  // name of the latest backup, if its verification has failed; only for run()
  mutable Mutex mutex_;
  Status status_ GUARDED_BY(mutex_);
  std::array<std::optional<Failure>, kActivityCount> failures_ GUARDED_BY(mutex_);
  std::uint64_t applied_refresh_sequence_ GUARDED_BY(mutex_) = 0;
  // Ids of timelines.
  std::string newer_clone_timeline_ GUARDED_BY(mutex_);
  std::string reported_clone_timeline_ GUARDED_BY(mutex_);
  Timestamp clone_restored_at_ GUARDED_BY(mutex_){};  // when newer_clone_timeline_ began
  std::atomic<std::uint64_t> refresh_sequence_ = 0;
  std::atomic<bool> is_running_ = false;
  std::jthread refresh_thread_;
};

}  // namespace cc::node
