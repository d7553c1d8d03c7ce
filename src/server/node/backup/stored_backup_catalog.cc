#include "server/node/backup/stored_backup_catalog.h"

#include <algorithm>
#include <utility>

#include "server/backup/cron.h"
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
  TRY(const auto storage, open_backup_storage(settings_));
  contract::ListBackupsResponse report{.location = storage->location("")};
  TRY(auto backups, backup::list_backups(storage, settings_.security.encryption_key, clock_.wall_time()));
  sort_current_timeline_first(backups, settings_);
  for (const backup::StoredBackup& stored : backups)
    report.backups.push_back(to_backup_info(stored));
  if (scheduler_ == nullptr) return report;
  report.schedule = settings_.backup.cron;
  if (const auto cron = backup::CronSchedule::parse(settings_.backup.cron)) {
    if (const auto next = cron->next_run_time(clock_.wall_time())) report.next_backup_at = *next;
  }
  const BackupScheduler::Status status = scheduler_->status();
  report.last_attempt_at = status.last_attempt_at;
  report.successes = status.success_count;
  report.failures = status.failure_count;
  return report;
}

}  // namespace cc::node
