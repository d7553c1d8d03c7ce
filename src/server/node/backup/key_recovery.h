// Lets a backup be opened without the machine that made it: the backup carries its encryption key, wrapped by a
// recovery secret. All functions block.
#pragma once

#include <functional>
#include <stop_token>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/system/file.h"
#include "server/node/settings/settings.h"

namespace cc::node {

struct RecoveryPasswords {
  std::vector<std::string> users, hashes;  // parallel
};
// Returns the passwords that serve as recovery secrets: that of admin or, if it has none or is no longer an enabled
// administrator, those of the other administrators. There are none if backup.recovery_secret is set, the encryption key
// was not generated, or local passwords are off.
Result<RecoveryPasswords> find_recovery_passwords(const Settings& settings, const Path& state_file);

// Returns the hashes for backup::CreateBackupOptions: that of backup.recovery_secret, or else of the passwords above.
Result<std::vector<std::string>> list_recovery_hashes(const Settings& settings, const Path& state_file);

// Tells the operator of a node with a generated key what opens its backups, or warns that nothing does.
void log_recovery_secret(const Settings& settings);

struct KeyRecoveryOptions {
  bool is_for_restore = false;  // the node of the settings is going to run with the key
  // Asks for the recovery secret of the backup at this location. Empty if nobody can be asked.
  std::function<Result<std::string>(const std::string& location)> ask_for_secret = {};
  std::stop_token stop = {};
};
// Replaces security.encryption_key in `settings` with the key that a backup carries, unless they open it already.
// `backup_name` is as for find_backup(); for kLatestBackup, nothing happens if they open any backup in the storage.
//
// The secret is backup.recovery_secret. Without it, the initial password of the administrator is tried, and then the
// user is asked. If there is no secret or no wrapped key, nothing happens, and reading the backup reports that.
//
// Fails with invalid_argument if a given secret is wrong, or if the key is for a restore and the node would not use it,
// because its key must be configured.
Result<> recover_encryption_key(Settings& settings, const std::string& backup_name, const KeyRecoveryOptions& options);

}  // namespace cc::node
