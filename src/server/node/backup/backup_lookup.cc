#include "server/node/backup/backup_lookup.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "server/backup/local_storage.h"
#include "server/node/backup/backup_scheduler.h"
#include "server/node/backup/errors.h"
#include "server/node/backup/restore.h"
#include "server/node/logger.h"

namespace cc::node {

Result<backup::StorageFileRef> find_backup(const Settings& settings, const std::string& name, const Clock& clock,
                                           const std::stop_token& stop) {
  if (name == kLatestBackup) {
    TRY(const auto backups, list_backups_with_any_key(settings, clock, stop));
    return select_latest_backup(backups);
  }
  std::error_code error;
  const bool is_file = std::filesystem::exists(name, error);
  if (is_file) return backup::make_local_file_ref(name);
  TRY(auto storage, open_backup_storage(settings, stop));
  std::string_view rest = name;
  if (const std::string prefix = storage->location(""); rest.starts_with(prefix)) rest.remove_prefix(prefix.size());
  if (rest.contains('/')) return backup::make_local_file_ref(name);
  std::string object_name(rest);
  if (!rest.ends_with(backup::kFileExtension)) object_name += backup::kFileExtension;
  return backup::StorageFileRef{std::move(storage), std::move(object_name)};
}

Result<std::vector<backup::StoredBackup>> list_backups_with_any_key(const Settings& settings, const Clock& clock,
                                                                    const std::stop_token& stop) {
  TRY(const auto storage, open_backup_storage(settings, stop));
  TRY(const std::string key, load_encryption_key(settings));
  TRY(auto backups, backup::list_backups(storage, key, clock.wall_time()));
  const std::string& previous = settings.security.previous_encryption_key;
  if (previous.empty() || backups.empty() || backups.front().manifest) return backups;
  return backup::list_backups(storage, previous, clock.wall_time());
}

Result<backup::StorageFileRef> select_latest_backup(const std::vector<backup::StoredBackup>& backups) {
  if (backups.empty()) return fail(errors::NoBackupToRestore{});
  const backup::StoredBackup* const found = backup::find_latest_backup(backups);
  const backup::StoredBackup& latest = found != nullptr ? *found : backups.front();
  for (const backup::StoredBackup& stored : backups) {
    if (!stored.manifest || !latest.manifest) {
      if (stored.file.name < latest.file.name) continue;  // names begin with the time
      return fail(errors::LatestBackupUnreadable{.file = stored.file.location(), .cause = stored.read_error});
    }
    if (!backup::is_in_timeline_history(latest.manifest->state_summary.timeline, *stored.manifest))
      return fail(errors::BackupsOfSeveralClusters{.first = latest.file.name, .second = stored.file.name});
  }
  return latest.file;
}

std::optional<backup::StorageFileRef> find_later_backup(const backup::Manifest& restored,
                                                        const std::vector<backup::StoredBackup>& backups) {
  // The installation may have been restored since, which has begun another timeline.
  if (const backup::StoredBackup* const latest = backup::find_latest_backup(backups);
      latest != nullptr && backup::is_in_timeline_history(latest->manifest->state_summary.timeline, restored) &&
      latest->manifest->state_summary.position.revision > restored.state_summary.position.revision)
    return latest->file;
  const auto later = std::ranges::find_if(backups, [&](const backup::StoredBackup& stored) {
    return stored.manifest && stored.manifest->state_summary.timeline.id == restored.state_summary.timeline.id &&
           stored.manifest->state_summary.position.revision > restored.state_summary.position.revision;
  });
  return later == backups.end() ? std::nullopt : std::optional(later->file);
}

Result<std::optional<backup::StorageFileRef>> find_later_stored_backup(const Settings& settings,
                                                                       const std::string& named,
                                                                       const backup::Manifest& restored,
                                                                       const Clock& clock) {
  const auto backups = list_backups_with_any_key(settings, clock, {});
  if (backups) return find_later_backup(restored, *backups);
  if (std::error_code error; !std::filesystem::exists(named, error)) return fail(backups.error());
  kBackupLog.warn("cannot look for a later backup in the storage", {{"error", backups.error().message}});
  return std::nullopt;
}

}  // namespace cc::node
