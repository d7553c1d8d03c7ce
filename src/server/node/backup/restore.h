// Creates backups of a node's data directory and restores it from a backup. Both work without the node: it may run
// while its state is copied or compared, and must be stopped for a restore.
#pragma once

#include <optional>
#include <stop_token>
#include <string>

#include "base/clock.h"
#include "base/result.h"
#include "server/backup/backup.h"
#include "server/node/backup/archive_backup.h"
#include "server/node/data_directory.h"
#include "server/node/settings/settings.h"
#include "store/state/restore/restore.h"

namespace cc::node {

// Prefix of the directories in the data directory to which a restore has moved the previous data.
inline constexpr std::string_view kPreRestoreDirPrefix = "before-restore-";

// The path of the node's state; not_found if there is none.
Result<Path> find_state_file(const Settings& settings);

// The key that encrypts the backups of this installation: the configured one, or the one that the node generated.
// Generates none; empty if there is none.
Result<std::string> load_encryption_key(Settings settings);

// The key that opens this backup: load_encryption_key(), or security.previous_encryption_key for a backup from before a
// change of the key. load_encryption_key() if neither fits, so that reading the backup reports it.
Result<std::string> find_backup_encryption_key(const Settings& settings, const backup::FileRef& backup);

// The file with load_encryption_key(), if the node generated it: without this file no backup can be decrypted. Empty if
// the key is configured or derived from raft.secret.
Path generated_encryption_key_path(const Settings& settings);

// Creates a backup of the state in the node's data directory; see backup::create(). not_found if there is no state.
Result<backup::CreateBackupResult> create_backup(const Settings& settings, const Path& destination, bool encrypt,
                                                 const Clock& clock, const backup::ProgressCallback& on_progress = {});
// Creates a backup in the storage of the settings.
Result<backup::CreateBackupResult> create_backup_in_storage(const Settings& settings, bool encrypt, const Clock& clock,
                                                            const backup::ProgressCallback& on_progress = {},
                                                            const backup::ProgressCallback& on_upload_progress = {});

// The changes in the node's state that the backup lacks. A restore would lose them. Password hashes in
// the result are encrypted, because it is written to a file.
Result<state::ChangesSinceBackup> read_changes_since_backup(const Settings& settings, const backup::FileRef& backup,
                                                            const Clock& clock);

struct RestoreRequest {
  backup::FileRef backup;
  state::RestoreOptions::LaterChanges later_changes = state::RestoreOptions::LaterChanges::unknown;
  state::ChangesSinceBackup changes_since_backup = {};  // from read_changes_since_backup()
  bool replace_existing =
      false;  // moves existing data in the data directory and in the archive aside instead of failing
  // Also restores the history of the backup into the archive of the settings. Set it on one of the nodes only.
  bool restore_archive = false;
  bool peers_will_join = false;  // only this node restores; the others of raft.peers get the state from it
  std::stop_token stop = {};  // once it is requested, copying ends early, with `unavailable`, and nothing has changed
};
struct RestoreResult {
  backup::Manifest manifest;
  state::AppliedPosition position;  // the revision after the restore
  Path old_data_dir;                // where the previous data are; empty if there were none
  std::optional<HistoryRestoreResult> history;
  bool passwords_dropped = false;  // they were encrypted with a key that this node does not have
};
// What restore_data() will know of the time after the backup.
struct RestoreCarryOverPlan {
  // Which access has ended, and the newer encryption keys: from the given comparison, or from the data of a single
  // node. The data of a node of a cluster are not used, because another node may have more changes, and all nodes must
  // get the same state. until_corruption: from a state that the node has set aside.
  enum class Coverage { all, until_corruption, none };
  Coverage revocation_coverage = Coverage::none;
  bool includes_used_revisions =
      false;  // the revisions and versions that an earlier restore of the same backup has used
};
RestoreCarryOverPlan plan_restore_carry_over(const Settings& settings, const RestoreRequest& request,
                                             const backup::Manifest& manifest);

// All initial members of the group (raft.peers, or a single node) must restore the same backup with the same options
// before the first of them is started. Nothing in the directory changes before the last step; after a crash it contains
// either the old data or the new. already_exists if there are data and `replace_existing` is not set; conflict if a
// process uses them.
//
// The archive is restored before that last step, in one transaction. If that fails, nothing has changed.
Result<RestoreResult> restore_data(const Settings& settings, const RestoreRequest& request, const Clock& clock,
                                   const backup::ProgressCallback& on_progress = {});

// The two halves of restore_data(). The first only writes a directory of its own, so a node without data may be
// running. The second replaces the data, and returns where the previous ones are; empty if there were none.
Result<RestoreResult> prepare_restore(const Settings& settings, const RestoreRequest& request, const Clock& clock,
                                      const backup::ProgressCallback& on_progress = {});
Result<Path> commit_restore(const Settings& settings, const DataDirectory& directory);

// Completes a restore that had reached its last step, and discards any other. Call it before anything in the directory
// is read.
Result<> resolve_pending_restore(const DataDirectory& directory);

}  // namespace cc::node
