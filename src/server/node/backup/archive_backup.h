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

// Returns what a backup of the state in that file consists of. backup.archive decides about the history; without a
// configured archive there is none. With "referenced", an unreachable archive is no error; the manifest records it.
// With "included", a snapshot of the archive is held from this call on. It is not newer than the state in the backup,
// so a restored node has all changes that the snapshot lacks. The clock must outlive the result.
Result<backup::CreateBackupOptions> make_backup_options(const Settings& settings, const Path& state_file,
                                                        const Clock& clock, const std::stop_token& stop = {});

// As backup::verify() with Level::rows. If the backup includes the history, it is restored into temporary tables of the
// database in the settings: without that database, the backup is not verified.
Result<backup::Manifest> verify_backup(const Settings& settings, const backup::FileRef& file,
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
  std::string location;
  Revision revision = 0;
  archive::RenamedArchive previous_history;  // the previous history
};
// The errors that restore_history_dump() and restore_history() would return before they change anything.
Result<> check_can_restore_history(const Settings& settings, const backup::Manifest& manifest, bool replace_existing,
                                   const Clock& clock);
// Restores the history from a dump that was extracted from the backup with this manifest; see archive::restore_dump().
Result<HistoryRestoreResult> restore_history_dump(const Settings& settings, const backup::Manifest& manifest,
                                                  const Path& dump_file, bool replace_existing, const Clock& clock);
// The same, directly from the backup. The state in the backup is not used.
Result<HistoryRestoreResult> restore_history(const Settings& settings, const backup::FileRef& file,
                                             bool replace_existing, const Clock& clock,
                                             const backup::ProgressCallback& on_progress = {});

}  // namespace cc::node
