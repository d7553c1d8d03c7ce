#include "server/node/backup/first_restore.h"

#include <algorithm>
#include <string>
#include <utility>

#include "server/node/backup/errors.h"
#include "server/node/backup/restore.h"
#include "server/node/backup/scheduled_backups.h"
#include "server/node/damaged_state.h"
#include "server/node/logger.h"
#include "store/consensus/log.h"

namespace cc::node {
namespace {

// Backups from before a change of the key are read with the previous one.
Result<std::vector<backup::StoredBackup>> list_with_any_key(const Settings& settings, const Clock& clock,
                                                            const std::stop_token& stop) {
  TRY(const auto storage, open_storage(settings, clock, stop));
  TRY(auto all, backup::list(storage, settings.security.encryption_key, clock.wall()));
  const std::string& previous = settings.security.previous_encryption_key;
  if (previous.empty() || all.empty() || all.front().manifest) return all;
  return backup::list(storage, previous, clock.wall());
}

Result<> restore_wanted_backup(const Settings& settings, const Clock& clock, const std::stop_token& stop) {
  const std::string& wanted = settings.backup.restore_from;
  TRY(const auto all, list_with_any_key(settings, clock, stop));
  TRY(backup::File file, wanted == "latest" ? latest_backup(all) : find_backup(settings, wanted, clock, stop));
  TRY(const std::string key, key_of_backup(settings, file));
  TRY(const backup::Manifest manifest, backup::manifest_of(file, key));
  TRYV(check_not_restored_since(manifest, all));
  kBackupLog.info("no node has data: restoring a backup", {{"backup", file.where()}});
  TRYV(prepare_restore(settings, {.backup = std::move(file), .others_join = true, .stop = stop}, clock));
  return {};
}

}  // namespace

Result<backup::File> latest_backup(const std::vector<backup::StoredBackup>& all) {
  if (all.empty()) return fail(errors::NoBackupToRestore{});
  const backup::StoredBackup* const found = backup::latest_of(all);
  const backup::StoredBackup& latest = found != nullptr ? *found : all.front();
  for (const backup::StoredBackup& each : all) {
    if (!each.manifest || !latest.manifest) {
      if (each.file.name < latest.file.name) continue;  // names begin with the time
      return fail(errors::LatestBackupUnreadable{.file = each.file.where(), .cause = each.error});
    }
    if (!backup::is_in_history_of(latest.manifest->contents.timeline, *each.manifest))
      return fail(errors::BackupsOfSeveralClusters{.first = latest.file.name, .second = each.file.name});
  }
  return latest.file;
}

Result<> check_not_restored_since(const backup::Manifest& wanted, const std::vector<backup::StoredBackup>& all) {
  if (backup::latest_of(all) == nullptr) return {};  // then `latest` is refused, and only a name can choose
  const auto later = std::ranges::find_if(all, [&](const backup::StoredBackup& each) {
    if (!each.manifest) return false;
    const state::Timeline& its = each.manifest->contents.timeline;
    return !its.id.empty() && its.id != wanted.contents.timeline.id && backup::is_in_history_of(its, wanted);
  });
  if (later == all.end()) return {};
  return fail(errors::RestoredSinceBackup{.backup = wanted.name(), .later = later->file.name});
}

Result<> prepare_first_restore(const Settings& settings, const Clock& clock, const std::stop_token& stop) {
  auto prepared = restore_wanted_backup(settings, clock, stop);
  if (!prepared) return fail(std::move(prepared).error().with_context("backup.restore_from"));
  return {};
}

Result<> use_first_restore(const Settings& settings, const DataFolder& folder) {
  const auto log =
      consensus::Log::last_entry_on_disk({.directory = folder.path() / "raft", .node_id = settings.raft.node_id});
  if (log) return finish_restore(folder);  // discards it
  if (log.error().code != Code::not_found) return fail(log.error());
  TRY(const Path aside, commit_restore(settings, folder));
  kBackupLog.warn(
      "restored the backup. Users, passwords and access keys are as they were then: end again the access that has "
      "ended "
      "since");
  // Anything else there belongs to the empty node.
  std::error_code error;
  if (aside.empty() || std::filesystem::exists(aside / kDamagedStateFolder, error)) return {};
  return remove_tree(aside);
}

}  // namespace cc::node
