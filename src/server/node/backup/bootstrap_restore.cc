#include "server/node/backup/bootstrap_restore.h"

#include <algorithm>
#include <string>
#include <utility>

#include "server/node/backup/backup_lookup.h"
#include "server/node/backup/errors.h"
#include "server/node/backup/restore.h"
#include "server/node/logger.h"
#include "server/node/state_quarantine.h"
#include "store/consensus/log.h"

namespace cc::node {
namespace {

Result<> restore_configured_backup(const Settings& settings, const Clock& clock, const std::stop_token& stop) {
  auto found = find_backup(settings, settings.backup.restore_from, clock, stop);
  if (!found && found.error().is<errors::NoBackupToRestore>())
    return fail(std::move(found).error().with_advice(errors::OrStartEmptyCluster{}));
  TRY(backup::StorageFileRef file, std::move(found));
  TRY(const auto backups, list_backups_with_any_key(settings, clock, stop));
  TRY(const std::string key, find_backup_encryption_key(settings, file));
  TRY(const backup::Manifest manifest, backup::read_manifest(file, key));
  TRYV(check_backup_not_superseded(manifest, backups));
  kBackupLog.info("no node has data: restoring a backup", {{"backup", file.location()}});
  TRY(const RestoreResult result, prepare_restore(settings,
                                                  {.backup = std::move(file),
                                                   .later_backup = find_later_backup(manifest, backups),
                                                   .peers_will_join = true,
                                                   .stop = stop},
                                                  clock));
  for (const AuditRecord& record : result.adjustments)
    kBackupLog.info("adjusted the restored data to the latest backup",
                    {{"action", record.action}, {"target", record.target}});
  return {};
}

}  // namespace

Result<> check_backup_not_superseded(const backup::Manifest& requested,
                                     const std::vector<backup::StoredBackup>& backups) {
  if (backup::find_latest_backup(backups) == nullptr)
    return {};  // "latest" is then rejected, so the backup must be named
  const auto later = std::ranges::find_if(backups, [&](const backup::StoredBackup& stored) {
    if (!stored.manifest) return false;
    const state::Timeline& backup_timeline = stored.manifest->state_summary.timeline;
    return !backup_timeline.id.empty() && backup_timeline.id != requested.state_summary.timeline.id &&
           backup::is_in_timeline_history(backup_timeline, requested);
  });
  if (later == backups.end()) return {};
  return fail(errors::RestoredSinceBackup{.backup = requested.backup_name(), .later = later->file.name});
}

Result<> prepare_bootstrap_restore(const Settings& settings, const Clock& clock, const std::stop_token& stop) {
  auto prepared = restore_configured_backup(settings, clock, stop);
  if (!prepared) return fail(std::move(prepared).error().with_context("backup.restore_from"));
  return {};
}

Result<> commit_bootstrap_restore(const Settings& settings, const DataDirectory& directory) {
  const auto log =
      consensus::Log::read_last_entry_id({.directory = directory.path() / "raft", .node_id = settings.raft.node_id});
  if (log) return recover_interrupted_restore(directory);  // discards it
  if (log.error().code != Code::not_found) return fail(log.error());
  TRY(const Path old_data_dir, commit_restore(settings, directory));
  kBackupLog.warn(
      "restored the backup. The changes since the latest backup are unknown: revoke the access, set the rules and make "
      "the configs secret again that were changed since then");
  // Anything else there belongs to the empty node.
  std::error_code error;
  if (old_data_dir.empty() || std::filesystem::exists(old_data_dir / kQuarantineDirectory, error)) return {};
  return remove_tree(old_data_dir);
}

}  // namespace cc::node
