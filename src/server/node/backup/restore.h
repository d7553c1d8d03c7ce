// Restores a node's data directory from a backup. The node may run while its state is compared, and must be stopped
// for a restore.
#pragma once

#include <optional>
#include <stop_token>
#include <string>

#include "base/clock.h"
#include "base/result.h"
#include "server/backup/backup.h"
#include "server/node/backup/archive_backup.h"
#include "server/node/backup/backup_keys.h"
#include "server/node/backup/manual_backup.h"
#include "server/node/data_directory.h"
#include "server/node/settings/settings.h"
#include "store/state/restore/restore.h"

namespace cc::node {

// Prefix of the directories in the data directory to which a restore has moved the previous data.
inline constexpr std::string_view kPreRestoreDirPrefix = "before-restore-";

// The changes in the node's state that the backup lacks. This includes those that are only in its log. If the node has
// no state, they are those in `later_backup`. The present in the result is encrypted, because it is written to a file.
Result<state::ChangesSinceBackup> read_changes_since_backup(const Settings& settings,
                                                            const backup::StorageFileRef& backup,
                                                            const std::optional<backup::StorageFileRef>& later_backup,
                                                            const Clock& clock);

struct RestoreRequest {
  backup::StorageFileRef backup;
  state::RestoreOptions::PostBackupChanges later_changes = state::RestoreOptions::PostBackupChanges::unknown;
  state::ChangesSinceBackup changes_since_backup = {};  // from read_changes_since_backup()
  // A newer backup of the same timeline, which stands in for the later state if nothing else is known about that.
  // The members of a cluster could find different ones, so they need one comparison with it instead.
  std::optional<backup::StorageFileRef> later_backup = {};
  // Moves existing data in the data directory and in the archive aside instead of failing.
  bool replace_existing = false;
  // Also restores the history of the backup into the archive of the settings. Set it on one of the nodes only. If no
  // other node restores, an empty database gets the history without it.
  bool restore_archive = false;
  bool discards_new_access = false;  // see state::RestoreOptions
  bool peers_will_join = false;      // only this node restores; the others of raft.peers get the state from it
  std::stop_token stop = {};  // once it is requested, copying ends early, with `unavailable`, and nothing has changed
};
struct RestoreResult {
  backup::Manifest manifest;
  state::AppliedPosition applied_position;  // the revision after the restore
  std::vector<AuditRecord> adjustments;     // see state::RestoreOutcome
  bool has_new_administrator = false;       // likewise
  Path old_data_dir;                        // where the previous data are; empty if there were none
  std::optional<HistoryRestoreResult> history;
  bool has_dropped_passwords = false;  // they were encrypted with a key that this node does not have
};
// What restore_data_directory() can carry over from the time after the backup.
struct PostBackupChangeCoverage {
  // How completely the present (store/state/restore/present.h) is known. They come from the request's
  // `changes_since_backup`, or from a single node's own data. A cluster member's data is not used, because another node
  // may have more changes and all nodes must end up with the same state. until_corruption means that the source is a
  // quarantined state.
  enum class Coverage { all, until_corruption, until_later_backup, none };
  Coverage revocation_coverage = Coverage::none;
  bool knows_issued_revisions = false;  // revisions and release numbers used by an earlier restore of the same backup
};
PostBackupChangeCoverage compute_post_backup_change_coverage(const Settings& settings, const RestoreRequest& request,
                                                             const backup::Manifest& manifest);

// Fails with conflict if this member of a cluster has the present or a later backup, and the request would ignore it.
Result<> check_present_not_ignored(const Settings& settings, const RestoreRequest& request,
                                   const backup::Manifest& manifest);

// Replaces the node's data with the backup. All initial members of the cluster (raft.peers, or a single node) must
// restore the same backup with the same options before any of them starts. The switch is atomic: after a crash the
// directory has either the old data or the new. Fails with already_exists if there is data and `replace_existing` is
// not set, and with conflict if a process is using it.
//
// The archive is restored before the switch, in one transaction. If that fails, nothing has changed.
Result<RestoreResult> restore_data_directory(const Settings& settings, const RestoreRequest& request,
                                             const Clock& clock, const backup::ProgressCallback& on_progress = {});

// The two halves of restore_data_directory(). The first only writes a directory of its own, so a node without data may
// be running. The second replaces the data, and returns where the previous ones are; empty if there were none.
Result<RestoreResult> prepare_restore(const Settings& settings, const RestoreRequest& request, const Clock& clock,
                                      const backup::ProgressCallback& on_progress = {});
Result<Path> commit_restore(const Settings& settings, const DataDirectory& directory);

// Returns the decrypted configs that a restore would publish under a prefix such as "dev/shop/", or with exactly that
// address, ordered by address. So what has become secret since the backup is secret in them, if this machine knows
// that. Fails with not_found if there are none. Changes no file of the node, which may be running.
Result<std::vector<ReleasePtr>> read_restored_configs(const Settings& settings, const RestoreRequest& request,
                                                      const std::string& address_prefix, const Clock& clock,
                                                      const backup::ProgressCallback& on_progress = {});

// Completes a restore that had reached its last step, and discards any other. Call it before anything in the directory
// is read.
Result<> recover_interrupted_restore(const DataDirectory& directory);

}  // namespace cc::node
