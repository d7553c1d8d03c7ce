#include "server/node/backup/backup_list.h"

#include <utility>

#include "server/backup/cron.h"

namespace cc::node {
namespace {

contract::KnownBackup known(const backup::StoredBackup& kept) {
  contract::KnownBackup out{.name = kept.file.name, .bytes = kept.bytes, .outcome = "unreadable", .error = kept.error};
  if (!kept.manifest || !kept.error.empty()) return out;
  out.time = kept.manifest->time;
  out.revision = kept.manifest->contents.position.revision;
  out.outcome = kept.verified ? "verified" : "not_verified";
  out.verified = kept.verified;
  out.restored = kept.restored;
  return out;
}

}  // namespace

Result<contract::BackupReport> StoredBackupList::report() {
  TRY(const auto storage, open_storage(settings_, clock_));
  contract::BackupReport report{.where = storage->where("")};
  TRY(const auto all, backup::list(storage, settings_.security.encryption_key, clock_.wall()));
  for (const backup::StoredBackup& kept : all)
    report.backups.push_back(known(kept));
  if (made_ == nullptr) return report;
  report.schedule = settings_.backup.cron;
  if (const auto cron = backup::Cron::parse(settings_.backup.cron)) {
    if (const auto next = cron->next(clock_.wall())) report.next = *next;
  }
  const ScheduledBackups::Status status = made_->status();
  report.last_attempt = status.attempt;
  report.successes = status.successes;
  report.failures = status.failures;
  return report;
}

}  // namespace cc::node
