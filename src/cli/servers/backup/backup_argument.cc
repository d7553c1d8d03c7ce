#include "cli/servers/backup/backup_argument.h"

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "cli/i18n.h"
#include "server/node/backup/backup_lookup.h"

namespace cc::cli {

void add_backup_name_argument(CLI::App& command, std::string& name) {
  command.add_option("file", name, "Backup: latest, a name from `backup list`, or a file")
      ->required()
      ->type_name("FILE|NAME");
}

Result<backup::StorageFileRef> find_named_backup(const node::Settings& settings, const std::string& name) {
  TRY(backup::StorageFileRef file, node::find_backup(settings, name, SystemClock()));
  if (name == node::kLatestBackup) fmt::print(stderr, "{}", tr("the latest backup is {}\n", file.location()));
  return file;
}

}  // namespace cc::cli
