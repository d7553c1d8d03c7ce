#include "cli/servers/backup/backup_argument.h"

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "cli/i18n.h"
#include "cli/terminal.h"
#include "server/node/backup/backup_lookup.h"
#include "server/node/backup/key_recovery.h"

namespace cc::cli {
namespace {

Result<node::Settings> load_settings_with_backup_key(const NodeSettingsOptions& options, const std::string& name,
                                                     node::KeyRecoveryOptions recovery) {
  TRY(node::Settings settings, load_node_settings(options));
  if (is_stdin_tty()) {
    recovery.ask_for_secret = [](const std::string& location) {
      return prompt_line(tr("Recovery secret of {} (by default, the password that admin had then): ", location), true);
    };
  }
  TRYV(node::recover_encryption_key(settings, name, recovery));
  return settings;
}

}  // namespace

Result<node::Settings> load_settings_to_read(const NodeSettingsOptions& options, const std::string& name) {
  return load_settings_with_backup_key(options, name, {});
}

Result<node::Settings> load_settings_to_restore(const NodeSettingsOptions& options, const std::string& name) {
  return load_settings_with_backup_key(options, name, {.is_for_restore = true});
}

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
