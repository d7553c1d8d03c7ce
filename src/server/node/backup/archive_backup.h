// Backup and restore of the history in the archive (PostgreSQL): a backup either refers to the history or includes it.
// Works on the database in the settings, while nodes run or not.
#pragma once

#include <stop_token>
#include <string>

#include "base/clock.h"
#include "base/result.h"
#include "base/system/file.h"
#include "server/archive/archive.h"
#include "server/archive/dump.h"
#include "server/backup/backup.h"
#include "server/node/settings/settings.h"

namespace cc::node {

// requires: an archive is configured (database.host)
archive::ArchiveOptions make_archive_options(const Settings& settings);

// Returns the options for backing up `state_file`. If an archive is configured, backup.archive selects how its history
// is handled. With "included", this call takes a snapshot of the archive. That snapshot is no newer than the backed-up
// state, so a restored node has every change that it lacks. An unusable archive is only recorded in the manifest,
// unless "included" was set explicitly. `clock` must outlive the result.
Result<backup::CreateBackupOptions> make_backup_options(const Settings& settings, const Path& state_file,
                                                        const Clock& clock, const std::stop_token& stop = {});

// Calls backup::verify_backup() with VerifyLevel::rows. If the backup includes the history, that is restored into
// temporary tables, so verification needs the configured database.
Result<backup::Manifest> verify_backup(const Settings& settings, const backup::StorageFileRef& file,
                                       std::string_view encryption_key, const Path& scratch_dir, const Clock& clock,
                                       const backup::ProgressCallback& on_progress = {},
                                       const std::stop_token& stop = {});

// The current position of the archive that belongs to a backup of this cluster.
struct ArchiveInfo {
  std::string location;  // "10.0.0.11:5432/config_center"
  std::string error;     // why the archive is unreachable or unusable; "" if it is usable
  Revision revision = 0;
  bool has_rows = false;
};
// requires: an archive is configured
ArchiveInfo inspect_archive(const Settings& settings, const std::string& cluster_id, const Clock& clock);

struct HistoryRestoreResult {
  std::string archive_location;
  Revision revision = 0;
  archive::RenamedArchive previous_archive;
};
// Runs the checks that restore_history_dump() and restore_history() make before they change anything.
Result<> check_can_restore_history(const Settings& settings, const backup::Manifest& manifest, bool replace_existing,
                                   const Clock& clock);
// Restores the history from a dump that was extracted from the backup with this manifest; see archive::restore_dump().
Result<HistoryRestoreResult> restore_history_dump(const Settings& settings, const backup::Manifest& manifest,
                                                  const Path& dump_file, bool replace_existing, const Clock& clock);
// Restores the history directly from a backup, ignoring the state in it.
Result<HistoryRestoreResult> restore_history(const Settings& settings, const backup::StorageFileRef& file,
                                             bool replace_existing, const Clock& clock,
                                             const backup::ProgressCallback& on_progress = {});

}  // namespace cc::node
