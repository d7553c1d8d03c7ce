// The argument of the commands that take a backup.
#pragma once

#include <string>

#include "base/result.h"
#include "server/backup/backup_catalog.h"
#include "server/node/settings/settings.h"

namespace CLI {
class App;
}

namespace cc::cli {

void add_backup_name_argument(CLI::App& command, std::string& name);

// For `latest`, also says on standard error which backup that is, before the command asks or does anything.
Result<backup::StorageFileRef> find_named_backup(const node::Settings& settings, const std::string& name);

}  // namespace cc::cli
