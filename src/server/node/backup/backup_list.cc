#include "server/node/backup/backup_list.h"

#include <algorithm>
#include <utility>

#include "server/backup/cron.h"
#include "server/node/backup/restore.h"
#include "store/state/sqlite/inspect_file.h"

namespace cc::node {
namespace {

contract::KnownBackup known(const backup::StoredBackup& kept) {
  contract::KnownBackup out{.name = kept.file.name, .bytes = kept.bytes, .outcome = "unreadable", .error = kept.error};
  if (!kept.manifest || !kept.error.empty()) return out;
  out.time = kept.manifest->time;
  out.timeline = kept.manifest->contents.timeline.id;
  out.revision = kept.manifest->contents.position.revision;
  out.outcome = kept.verified ? "verified" : "not_verified";
  out.verified = kept.verified;
  out.restored = kept.restored;
  return out;
}

}  // namespace

void put_own_first(std::vector<backup::StoredBackup>& all, const Settings& settings) {
  const auto file = state_of(settings);
  if (!file) return;
  const auto own = state::timeline_in(*file);
  if (!own) return;
  std::vector<backup::StoredBackup> first, others;
  for (backup::StoredBackup& each : all)
    (each.manifest && backup::is_in_history_of(*own, *each.manifest) ? first : others).push_back(std::move(each));
  std::ranges::move(others, std::back_inserter(first));
  all = std::move(first);
}

Result<contract::BackupReport> StoredBackupList::report() {
  TRY(const auto storage, open_storage(settings_, clock_));
  contract::BackupReport report{.where = storage->where("")};
  TRY(auto all, backup::list(storage, settings_.security.encryption_key, clock_.wall()));
  put_own_first(all, settings_);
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
