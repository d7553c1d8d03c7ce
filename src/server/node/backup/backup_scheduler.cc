#include "server/node/backup/backup_scheduler.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/async/interruptible_sleep.h"
#include "base/mutex.h"
#include "base/system/thread_name.h"
#include "base/text/text.h"
#include "server/node/backup/archive_backup.h"
#include "server/node/backup/errors.h"
#include "server/node/backup/restore.h"
#include "server/node/backup/trial_restore.h"
#include "server/node/logger.h"
#include "server/node/schedule.h"
#include "store/state/cluster_clock.h"
#include "store/state/sqlite/inspect_file.h"

namespace cc::node {
namespace {

constexpr std::chrono::milliseconds kMinBackupRetryDelay = std::chrono::seconds(30);
constexpr std::chrono::milliseconds kMaxBackupRetryDelay = std::chrono::minutes(15);
constexpr std::chrono::milliseconds kBackupListInterval = std::chrono::minutes(15);
constexpr std::chrono::milliseconds kStorageCheckInterval = std::chrono::minutes(1);

std::string getenv_or_empty(const char* name) {
  const char* value = std::getenv(name);
  return value != nullptr ? value : "";
}

// Reads the environment variables that the programs of each provider use.
Result<std::string> read_credentials_from_env(std::string_view type) {
  if (type == "s3") {
    return std::string(
        trim(fmt::format("{} {} {}", getenv_or_empty("AWS_ACCESS_KEY_ID"), getenv_or_empty("AWS_SECRET_ACCESS_KEY"),
                         getenv_or_empty("AWS_SESSION_TOKEN"))));
  }
  if (type == "azure") return getenv_or_empty("AZURE_STORAGE_CONNECTION_STRING");
  const std::string file = type == "gcs" ? getenv_or_empty("GOOGLE_APPLICATION_CREDENTIALS") : "";
  if (file.empty()) return std::string();
  return read_file(file);
}

struct ClusterClone {
  std::string timeline{};   // empty: there is none
  Timestamp restored_at{};  // by the clone's clock
};

// The cluster of the latest backup, if that was restored from `local_timeline`.
ClusterClone find_newer_clone(const std::vector<backup::StoredBackup>& backups, const state::Timeline& local_timeline) {
  const backup::StoredBackup* const latest = backup::find_latest_backup(backups);
  if (latest == nullptr) return {};
  const state::Timeline& backup_timeline = latest->manifest->state_summary.timeline;
  const auto original = std::ranges::find(backup_timeline.ancestors, local_timeline.id, &state::Timeline::Ancestor::id);
  if (original == backup_timeline.ancestors.end()) return {};
  return {.timeline = backup_timeline.id, .restored_at = original->ended_at};
}

Result<std::shared_ptr<backup::Storage>> open_storage_with_limits(const Settings& settings, int max_attempts,
                                                                  std::chrono::milliseconds timeout,
                                                                  const std::stop_token& stop) {
  const auto& config = settings.backup;
  backup::StorageOptions options{.type = config.type,
                                 .path = config.path,
                                 .endpoint = config.endpoint,
                                 .region = config.region,
                                 .addressing_style = config.addressing,
                                 .credentials = config.credentials,
                                 .ca_file = config.ca_file,
                                 .timeout = timeout,
                                 .max_attempts = max_attempts};
  if (config.type == "local" && config.path.empty()) options.path = (settings.data_dir / "backups").string();
  if (options.credentials.empty()) {
    TRY(options.credentials, read_credentials_from_env(config.type));
  }
  // The storage keeps a reference to the clock, and an object store accepts only signatures with the real time.
  static const SystemClock clock;
  return backup::open_storage(options, clock, stop);
}

}  // namespace

Result<std::shared_ptr<backup::Storage>> open_backup_storage(const Settings& settings, const std::stop_token& stop) {
  return open_storage_with_limits(settings, backup::StorageOptions().max_attempts, settings.backup.timeout, stop);
}

Result<std::shared_ptr<backup::Storage>> open_backup_storage_for_request(const Settings& settings) {
  constexpr int kMaxAttempts = 2;
  constexpr std::chrono::milliseconds kMaxTimeout = std::chrono::seconds(3);
  return open_storage_with_limits(settings, kMaxAttempts, std::min(settings.backup.timeout, kMaxTimeout), {});
}

Result<std::vector<backup::StoredBackup>> list_current_timeline_backups(const std::shared_ptr<backup::Storage>& storage,
                                                                        const std::string& encryption_key,
                                                                        const Path& state_file, Timestamp now) {
  TRY(auto backups, backup::list_backups(storage, encryption_key, now));
  TRY(const state::Timeline local_timeline, state::read_timeline_from_file(state_file));
  backup::filter_by_timeline(backups, local_timeline);
  return backups;
}

backup::RetentionPolicy make_backup_retention_policy(const Settings& settings) {
  return {.max_backups = settings.backup.max_backups, .max_age = settings.backup.max_age};
}

backup::RevisionAgeFn make_revision_age_function(const Path& state_file) {
  auto ages = state::read_cluster_clock(state_file);
  if (!ages) kBackupLog.warn("cannot determine the age of backups: none is deleted by age", {{"reason", ages.error()}});
  return [ages = std::move(ages).value_or(state::ClusterClock())](Revision revision) {
    return ages.revision_age(revision);
  };
}

BackupScheduler::BackupScheduler(const Settings& settings, const Path& state_file, const Clock& clock)
    : settings_(settings),
      state_file_(state_file),
      clock_(clock),
      refresh_thread_([this](const std::stop_token& stop) { run_refresh_loop(stop); }) {}

// A backup in a local directory is known only to the node that has made it, which may no longer be the leader.
void BackupScheduler::run_refresh_loop(const std::stop_token& stop) {
  set_thread_name("cc-backup-list");
  constexpr int kMaxAttempts = 3;  // this loop repeats them anyway
  const auto storage = open_storage_with_limits(settings_, kMaxAttempts, settings_.backup.timeout, stop);
  if (!storage) return;  // run() reports it
  SteadyTime next_refresh_at = clock_.now();
  // A refresh reads each backup's manifest, so the checks in between only list the names.
  const auto read_storage = [&]() -> Result<> {
    if (clock_.now() >= next_refresh_at) {
      TRYV(refresh_backup_list(*storage));
      next_refresh_at = clock_.now() + kBackupListInterval;
    } else if (is_running_) {
      TRYV((*storage)->list_files());
    }
    return {};
  };
  while (!stop.stop_requested()) {
    const Result<> outcome = read_storage();
    if (!outcome && !stop.stop_requested()) {
      set_failure(kListing, Error(outcome.error()).with_context(errors::BackupStorageNotRead{}));
      next_refresh_at = clock_.now();
    }
    interruptible_sleep(outcome ? kStorageCheckInterval : kMinBackupRetryDelay, stop);
  }
}

void BackupScheduler::set_failure(Activity activity, Error error) {
  const MutexLock lock(mutex_);
  std::optional<Failure>& failure = failures_[activity];
  const Timestamp since = failure ? failure->since : clock_.wall_time();
  failure = Failure{.since = since, .error = std::move(error)};
}

void BackupScheduler::clear_failure(Activity activity) {
  const MutexLock lock(mutex_);
  failures_[activity].reset();
}

std::optional<BackupScheduler::Failure> BackupScheduler::current_failure() const {
  const MutexLock lock(mutex_);
  for (const std::optional<Failure>& failure : failures_) {
    if (failure) return failure;
  }
  return std::nullopt;
}

BackupScheduler::Status BackupScheduler::status() const {
  const MutexLock lock(mutex_);
  return status_;
}

// Lists the backups and sets the status from the latest verified one, also after a start. Ignores backups with a time
// in the future, which were made while the clock was ahead: they would delay the next backup and the alert for
// missing backups.
Result<std::vector<backup::StoredBackup>> BackupScheduler::refresh_backup_list(const StoragePtr& storage) {
  const std::uint64_t number = ++refresh_sequence_;
  const Timestamp now = clock_.wall_time();
  TRY(auto backups, backup::list_backups(storage, settings_.security.encryption_key, now));
  TRY(const state::Timeline local_timeline, state::read_timeline_from_file(state_file_));
  ClusterClone clone = find_newer_clone(backups, local_timeline);
  // Until its first backup, a restored cluster is protected by those from before the restore.
  std::erase_if(backups, [&](const backup::StoredBackup& stored) {
    return stored.manifest && !backup::is_in_timeline_history(local_timeline, *stored.manifest);
  });
  const auto latest = [&](auto get_time) {
    std::optional<Timestamp> last;
    for (const backup::StoredBackup& stored : backups) {
      if (const std::optional<Timestamp> time = stored.is_verified() ? get_time(stored) : std::nullopt; time <= now)
        last = std::max(last, time);
    }
    return last;
  };
  const auto best = std::ranges::find_if(backups, &backup::StoredBackup::is_verified);
  clear_failure(kListing);
  const MutexLock lock(mutex_);
  if (number >= applied_refresh_sequence_) {  // otherwise the other thread has a newer list
    applied_refresh_sequence_ = number;
    status_.last_success_at =
        latest([](const backup::StoredBackup& stored) { return std::optional(stored.manifest->created_at); });
    status_.last_verified_at = latest([](const backup::StoredBackup& stored) { return stored.verified_at; });
    status_.last_size_bytes = best != backups.end() ? best->size_bytes : 0;
    newer_clone_timeline_ = std::move(clone.timeline);
    clone_restored_at_ = clone.restored_at;
  }
  backup::filter_by_timeline(backups, local_timeline);
  return backups;
}

// Only a backup made after the restore shows that the clone has not replaced this cluster. If the clone's clock is
// ahead, earlier backups would not show that, and would only push older ones out of retention.
bool BackupScheduler::should_supersede_clone() {
  const MutexLock lock(mutex_);
  if (newer_clone_timeline_.empty()) return false;
  if (std::exchange(reported_clone_timeline_, newer_clone_timeline_) != newer_clone_timeline_) {
    kBackupLog.warn("a copy of this cluster makes backups in the same storage; give it another backup.storage.path",
                    {{"timeline", reported_clone_timeline_}});
  }
  return clock_.wall_time() > clone_restored_at_;
}

// A failed trial restore is logged and repeated with the next backup.
void BackupScheduler::trial_restore_if_due(const std::vector<backup::StoredBackup>& backups,
                                           const std::stop_token& stop) {
  const auto interval = settings_.backup.restored_every;
  const auto latest = std::ranges::find_if(backups, &backup::StoredBackup::is_verified);
  const Timestamp now = clock_.wall_time();
  const auto is_recent = [&](const backup::StoredBackup& stored) {
    return stored.restore_tested_at && *stored.restore_tested_at <= now && *stored.restore_tested_at + interval > now;
  };
  if (interval.count() == 0 || latest == backups.end() || std::ranges::any_of(backups, is_recent))
    return clear_failure(kRestoring);
  auto result = run_trial_restore(settings_, latest->file, settings_.temp_dir, clock_, {}, stop);
  if (stop.stop_requested()) return;  // the next leader repeats it
  Result<> recorded;
  if (result) recorded = backup::mark_restore_tested(latest->file, clock_.wall_time());
  if (!result || !recorded) {
    const Error& cause = result ? recorded.error() : result.error();
    kBackupLog.error("trial restore of a backup failed", {{"file", latest->file.location()}, {"reason", cause}});
    set_failure(kRestoring, Error(cause).with_context(errors::TrialRestoreFailed{}));
    const MutexLock lock(mutex_);
    ++status_.failure_count;
    status_.last_restore_test_failure_at = clock_.wall_time();
    return;
  }
  clear_failure(kRestoring);
  kBackupLog.info("trial restore of a backup succeeded", {{"file", latest->file.location()}});
}

// A failure to delete old files does not make the new backup fail. It is retried after the next backup.
void BackupScheduler::run_post_backup_tasks(const StoragePtr& storage, const std::stop_token& stop) {
  if (const auto cleaned = backup::remove_orphaned_files(*storage); !cleaned)
    kBackupLog.warn("cannot delete the files of interrupted backups", {{"reason", cleaned.error()}});
  const auto backups = refresh_backup_list(storage);
  if (!backups) return kBackupLog.warn("cannot list the backups", {{"reason", backups.error()}});
  trial_restore_if_due(*backups, stop);
  if (stop.stop_requested()) return;
  for (const backup::StoredBackup& old : backup::select_expired_backups(
           *backups, make_backup_retention_policy(settings_), make_revision_age_function(state_file_))) {
    if (const auto removed = backup::remove_backup(old); !removed) {
      kBackupLog.warn("cannot delete an old backup", {{"reason", removed.error()}});
    } else {
      kBackupLog.info("deleted an old backup", {{"file", old.file.location()}});
    }
  }
}

// A user may have verified the backup since its verification failed here.
void BackupScheduler::remove_unless_verified(const StoragePtr& storage, const std::string& name) {
  const auto backups = refresh_backup_list(storage);
  if (!backups) return kBackupLog.warn("cannot list the backups", {{"reason", backups.error()}});
  const auto old =
      std::ranges::find_if(*backups, [&](const backup::StoredBackup& stored) { return stored.file.name == name; });
  if (old == backups->end() || old->verified_at) return;
  if (const auto removed = backup::remove_backup(*old); !removed)
    kBackupLog.warn("cannot delete a backup that was not verified", {{"reason", removed.error()}});
}

Result<> BackupScheduler::create_and_verify(const StoragePtr& storage, const std::stop_token& stop) {
  const SteadyTime started_at = clock_.now();
  const std::string& key = settings_.security.encryption_key;
  const auto create = [&]() -> Result<backup::CreateBackupResult> {
    TRY(const backup::CreateBackupOptions source, make_backup_options(settings_, state_file_, clock_, stop));
    // Releases the snapshot of the archive afterwards.
    return backup::create_backup(source, storage, key, clock_.wall_time());
  };
  TRY(const backup::CreateBackupResult created, create());
  // Otherwise each retry would leave a backup, until the disk is full.
  if (const std::string before = std::exchange(unverified_backup_name_, created.file.name); !before.empty())
    remove_unless_verified(storage, before);
  if (const auto& history = created.manifest.archive; history && !history->position_read_error.empty())
    kBackupLog.warn("cannot read the position of the archive for a backup", {{"reason", history->position_read_error}});
  TRYV(verify_backup(settings_, created.file, key, settings_.temp_dir, clock_, {}, stop));
  TRYV(backup::mark_verified(created.file, clock_.wall_time()));
  unverified_backup_name_.clear();
  const auto elapsed = std::chrono::duration_cast<std::chrono::milliseconds>(clock_.now() - started_at);
  kBackupLog.info("created and verified a backup", {{"file", created.file.location()},
                                                    {"revision", created.manifest.state_summary.position.revision},
                                                    {"bytes", created.size_bytes},
                                                    {"took_ms", elapsed.count()}});
  {
    const MutexLock lock(mutex_);
    status_.last_duration = elapsed;
    ++status_.success_count;
  }
  return {};
}

void BackupScheduler::run(const std::stop_token& stop) {
  // Another node may have made backups since this one was last the leader.
  clear_failure(kBackingUp);
  clear_failure(kRestoring);
  is_running_ = true;
  const Result<> outcome = run_schedule(stop);
  is_running_ = false;
  if (outcome) return;
  kBackupLog.error("scheduled backups are disabled", {{"reason", outcome.error()}});
  set_failure(kBackingUp, Error(outcome.error()).with_context(errors::NoBackupIsScheduled{}));
}

Result<> BackupScheduler::run_schedule(const std::stop_token& stop) {
  TRY(const backup::CronSchedule cron, backup::CronSchedule::parse(settings_.backup.cron));
  TRY(const StoragePtr storage, open_backup_storage(settings_, stop));
  // Without backups the first one is made at the next scheduled time, not at each start.
  Timestamp since = clock_.wall_time();
  std::chrono::milliseconds retry = kMinBackupRetryDelay;
  if (const auto found = refresh_backup_list(storage); found && status().last_success_at)
    since = *status().last_success_at;
  SteadyTime next_supersede_at = clock_.now();  // if listing fails after a backup, the clone still looks newer
  const auto is_supersede_due = [&] { return should_supersede_clone() && clock_.now() >= next_supersede_at; };
  while (!stop.stop_requested()) {
    TRYV(sleep_until_due(cron, since, clock_, stop, is_supersede_due));
    if (stop.stop_requested()) break;
    const Timestamp now = clock_.wall_time();
    {
      const MutexLock lock(mutex_);
      status_.last_attempt_at = now;
    }
    if (const auto created = create_and_verify(storage, stop); !created) {
      if (stop.stop_requested()) break;
      kBackupLog.error("a backup failed and will be retried",
                       {{"reason", created.error()}, {"after_s", retry.count() / 1000}});
      set_failure(kBackingUp, Error(created.error()).with_context(errors::LatestBackupFailed{}));
      {
        const MutexLock lock(mutex_);
        ++status_.failure_count;
      }
      // The delay ends at the next scheduled time at the latest. The next iteration reports an error of the schedule.
      const SteadyTime retry_at = clock_.now() + retry;
      static_cast<void>(
          sleep_until_due(cron, clock_.wall_time(), clock_, stop, [&] { return clock_.now() >= retry_at; }));
      retry = std::min(2 * retry, kMaxBackupRetryDelay);
      continue;
    }
    clear_failure(kBackingUp);
    retry = kMinBackupRetryDelay;
    next_supersede_at = clock_.now() + kBackupListInterval;
    run_post_backup_tasks(storage, stop);
    since = clock_.wall_time();
    if (const auto next = cron.next_run_time(now); next && *next <= since)
      kBackupLog.warn("skipped a backup that was due while another was running", {{"due", format_timestamp(*next)}});
  }
  return {};
}

}  // namespace cc::node
