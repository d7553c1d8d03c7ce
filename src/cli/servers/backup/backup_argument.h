// The argument of the commands that take a backup.
#pragma once

#include <string>

#include "base/result.h"
#include "cli/servers/node/node_settings.h"
#include "server/backup/backup_catalog.h"
#include "server/node/settings/settings.h"

namespace CLI {
class App;
}

namespace cc::cli {

void add_backup_name_argument(CLI::App& command, std::string& name);

// These load the node's settings for the named backup. If they lack its encryption key, they get the key that the
// backup carries; see node::recover_encryption_key(). On a terminal, they may ask for the recovery secret.
Result<node::Settings> load_settings_to_read(const NodeSettingsOptions& options, const std::string& name);
Result<node::Settings> load_settings_to_restore(const NodeSettingsOptions& options, const std::string& name);

// For `latest`, also says on standard error which backup that is, before the command asks or does anything.
Result<backup::StorageFileRef> find_named_backup(const node::Settings& settings, const std::string& name);

}  // namespace cc::cli
