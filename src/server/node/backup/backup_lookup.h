// Finds the backup that a command or backup.restore_from names.
#pragma once

#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "server/backup/backup_catalog.h"
#include "server/node/settings/settings.h"

namespace cc::node {

// Names the latest backup in backup.storage. A file of this name is written ./latest.
inline constexpr std::string_view kLatestBackup = "latest";

// `name` is kLatestBackup, the path of a file, a name in the storage, or the location that `backup list` shows.
Result<backup::StorageFileRef> find_backup(const Settings& settings, const std::string& name, const Clock& clock,
                                           const std::stop_token& stop = {});

// Lists the storage. Backups from before a change of the encryption key are read with the previous one.
Result<std::vector<backup::StoredBackup>> list_backups_with_any_key(const Settings& settings, const Clock& clock,
                                                                    const std::stop_token& stop);

// Selects among `backups`, which come from backup::list_backups(). Fails if there is none or the choice is ambiguous: a
// later file is unreadable, or the backups come from several clusters, such as an original and its clone.
Result<backup::StorageFileRef> select_latest_backup(const std::vector<backup::StoredBackup>& backups);

// Returns the latest backup that descends from `restored`, if that is another one. If timelines have diverged, it is
// the latest in the timeline of `restored`.
std::optional<backup::StorageFileRef> find_later_backup(const backup::Manifest& restored,
                                                        const std::vector<backup::StoredBackup>& backups);
// Looks for one in the storage. If `named` is a file, the storage may be lost, so a failure is only logged.
Result<std::optional<backup::StorageFileRef>> find_later_stored_backup(const Settings& settings,
                                                                       const std::string& named,
                                                                       const backup::Manifest& restored,
                                                                       const Clock& clock);

}  // namespace cc::node
