#include "server/node/backup/stored_backup_catalog.h"

#include <algorithm>
#include <utility>

#include "server/backup/cron.h"
#include "server/node/backup/errors.h"
#include "server/node/backup/restore.h"
#include "store/state/sqlite/inspect_file.h"

namespace cc::node {
namespace {

contract::BackupInfo to_backup_info(const backup::StoredBackup& stored) {
  contract::BackupInfo out{
      .name = stored.file.name, .size_bytes = stored.size_bytes, .outcome = "unreadable", .error = stored.read_error};
  if (!stored.manifest || !stored.read_error.empty()) return out;
  out.created_at = stored.manifest->created_at;
  out.timeline = stored.manifest->state_summary.timeline.id;
  out.revision = stored.manifest->state_summary.position.revision;
  out.outcome = stored.verified_at ? "verified" : "not_verified";
  out.verified_at = stored.verified_at;
  out.restore_tested_at = stored.restore_tested_at;
  return out;
}

// The store's own code would say that the caller lacks a permission, or that this node has no backups.
std::unexpected<Error> unreadable_storage_error(Error cause) {
  return fail(Code::unavailable, std::move(cause).with_context(errors::BackupStorageNotRead{}));
}

}  // namespace

void sort_current_timeline_first(std::vector<backup::StoredBackup>& backups, const Settings& settings) {
  const auto file = find_state_file(settings);
  if (!file) return;
  const auto local_timeline = state::read_timeline_from_file(*file);
  if (!local_timeline) return;
  std::ranges::stable_partition(backups, [&](const backup::StoredBackup& stored) {
    return stored.manifest && backup::is_in_timeline_history(*local_timeline, *stored.manifest);
  });
}

Result<contract::ListBackupsResponse> StoredBackupCatalog::list_backups() {
  const auto storage = open_backup_storage_for_request(settings_);
  if (!storage) return unreadable_storage_error(storage.error());
  contract::ListBackupsResponse report{.location = (*storage)->location("")};
  auto backups = backup::list_backups(*storage, settings_.security.encryption_key, clock_.wall_time());
  if (!backups) return unreadable_storage_error(backups.error());
  sort_current_timeline_first(*backups, settings_);
  for (const backup::StoredBackup& stored : *backups)
    report.backups.push_back(to_backup_info(stored));
  if (scheduler_ == nullptr) return report;
  report.schedule = settings_.backup.cron;
  if (const auto cron = backup::CronSchedule::parse(settings_.backup.cron)) {
    if (const auto next = cron->next_run_time(clock_.wall_time())) report.next_backup_at = *next;
  }
  const BackupScheduler::Status counts = scheduler_->status();
  report.last_attempt_at = counts.last_attempt_at;
  report.successes = counts.success_count;
  report.failures = counts.failure_count;
  return report;
}

contract::BackupStatus StoredBackupCatalog::status() const {
  if (scheduler_ == nullptr) return {};
  contract::BackupStatus out{.is_scheduled = true, .last_success_at = scheduler_->status().last_success_at};
  if (auto failure = scheduler_->current_failure()) {
    out.failing_since = failure->since;
    out.failure = std::move(failure->error);
  }
  return out;
}

}  // namespace cc::node
