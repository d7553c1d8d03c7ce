// Creates backups of a node's data folder and restores it from a backup. Both work without the node: it may run while
// its state is copied or compared, and must be stopped for a restore.
#pragma once

#include <optional>
#include <stop_token>
#include <string>

#include "base/clock.h"
#include "base/result.h"
#include "server/backup/backup.h"
#include "server/node/backup/postgres_history_backup.h"
#include "server/node/data_folder.h"
#include "server/node/settings/settings.h"
#include "store/state/sqlite/restore.h"

namespace cc::node {

// Prefix of the folders in the data folder to which a restore has moved the previous data.
inline constexpr std::string_view kSetAside = "before-restore-";

// The path of the node's state; not_found if there is none.
Result<Path> state_of(const Settings& settings);

// The key that encrypts the backups of this installation: the configured one, or the one that the node generated.
// Generates none; empty if there is none.
Result<std::string> sealing_key(Settings settings);

// The key that opens this backup: sealing_key(), or security.previous_encryption_key for a backup from before a change
// of the key. sealing_key() if neither fits, so that reading the backup reports it.
Result<std::string> key_of_backup(const Settings& settings, const backup::File& backup);

// The file with sealing_key(), if the node generated it: without this file no backup can be decrypted. Empty if the key
// is configured or derived from raft.secret.
Path key_kept_here_alone(const Settings& settings);

// Creates a backup of the state in the node's data folder; see backup::create(). not_found if there is no state.
Result<backup::Created> back_up(const Settings& settings, const Path& to, bool sealed, const Clock& clock,
                                const backup::Progress& progress = {});
// Creates a backup in the storage of the settings.
Result<backup::Created> back_up_to_storage(const Settings& settings, bool sealed, const Clock& clock,
                                           const backup::Progress& progress = {},
                                           const backup::Progress& uploading = {});

// The changes in the node's state that the backup lacks. A restore would lose them. Password hashes in
// the result are encrypted, because it is written to a file.
Result<state::ChangesSince> changed_since_backup(const Settings& settings, const backup::File& backup,
                                                 const Clock& clock);

struct Restore {
  backup::File backup;
  state::RestoreOptions::Seen seen = state::RestoreOptions::Seen::unknown;
  state::ChangesSince since = {};  // from changed_since_backup()
  bool replace = false;            // moves existing data in the data folder and in the archive aside instead of failing
  // Also restores the history of the backup into the archive of the settings. Set it on one of the nodes only.
  bool with_archive = false;
  bool others_join = false;   // only this node restores; the others of raft.peers get the state from it
  std::stop_token stop = {};  // once it is requested, copying ends early, with `unavailable`, and nothing has changed
};
struct Restored {
  backup::Manifest manifest;
  state::Position position;  // the revision after the restore
  Path aside;                // where the previous data are; empty if there were none
  std::optional<RestoredHistory> history;
  bool lacks_passwords = false;  // they were encrypted with a key that this node does not have
};
// What restore_data() will know of the time after the backup.
struct KnownToRestore {
  // Which access has ended, and the newer encryption keys: from the given comparison, or from the data of a single
  // node. The data of a node of a cluster are not used, because another node may have more changes, and all nodes must
  // get the same state. until_damage: from a state that the node has set aside.
  enum class Access { all, until_damage, none };
  Access access = Access::none;
  bool numbers = false;  // the revisions and versions that an earlier restore of the same backup has used
};
KnownToRestore known_to_restore(const Settings& settings, const Restore& how, const backup::Manifest& manifest);

// All initial members of the group (raft.peers, or a single node) must restore the same backup with the same options
// before the first of them is started. Nothing in the folder changes before the last step; after a crash it contains
// either the old data or the new. already_exists if there are data and `replace` is not set; conflict if a process
// uses them.
//
// The archive is restored before that last step, in one transaction. If that fails, nothing has changed.
Result<Restored> restore_data(const Settings& settings, const Restore& how, const Clock& clock,
                              const backup::Progress& progress = {});

// The two halves of restore_data(). The first only writes a folder of its own, so a node without data may be running.
// The second replaces the data, and returns where the previous ones are; empty if there were none.
Result<Restored> prepare_restore(const Settings& settings, const Restore& how, const Clock& clock,
                                 const backup::Progress& progress = {});
Result<Path> commit_restore(const Settings& settings, const DataFolder& folder);

// Completes a restore that had reached its last step, and discards any other. Call it before anything in the folder
// is read.
Result<> finish_restore(const DataFolder& folder);

}  // namespace cc::node
