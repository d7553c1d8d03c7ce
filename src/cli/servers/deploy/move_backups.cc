#include "cli/servers/deploy/move_backups.h"

#include <algorithm>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>

#include "cli/commands.h"
#include "cli/i18n.h"
#include "cli/servers/node/node_settings.h"
#include "server/backup/backup.h"
#include "server/backup/local_storage.h"
#include "server/node/backup/backup_scheduler.h"

namespace cc::cli {
namespace {

struct MoveBackupsOptions {
  NodeSettingsOptions node;
  std::vector<std::string> data_dirs;
};

// Appends the new location of each backup to `moved`, also if a later one fails.
Result<> move_backups_to_storage(const Path& directory, const NodeSettingsOptions& node_options,
                                 std::vector<std::string>& moved) {
  const auto source = backup::make_local_storage(directory);
  TRY(std::vector<backup::FileInfo> files, source->list_files());
  std::erase_if(files, [](const backup::FileInfo& file) { return !file.name.contains(backup::kFileExtension); });
  if (files.empty()) return {};
  TRY(const node::Settings settings, load_node_settings(node_options));
  TRY(const auto storage, node::open_backup_storage(settings));
  std::error_code error;
  if (std::filesystem::equivalent(directory, storage->location(""), error)) return {};
  // A backup comes before its markers, which retention would otherwise delete as orphans.
  std::ranges::sort(files, {}, &backup::FileInfo::name);
  for (const backup::FileInfo& file : files) {
    TRYV(storage->put_file(file.name, directory / file.name, {}));
    TRYV(source->remove(file.name));
    if (file.name.ends_with(backup::kFileExtension)) moved.push_back(storage->location(file.name));
  }
  return {};
}

// A storage that is down must not keep the node from starting, so a failure is only reported.
Result<> run_move_backups(Session& session, const MoveBackupsOptions& options) {
  std::vector<std::string> moved;
  for (const std::string& data_dir : options.data_dirs) {
    const Path directory = Path(data_dir) / "backups";
    if (const auto result = move_backups_to_storage(directory, options.node, moved); !result) {
      session.add_notice(tr("warning: backups stay in {} until the next start: {}", directory.string(),
                            localize_error(result.error())));
    }
  }
  return session.print({{"moved", boost::json::value_from(moved)}}, [&] {
    std::string text;
    for (const std::string& location : moved)
      text += tr("moved a backup to {}\n", location);
    return text;
  });
}

}  // namespace

void add_move_backups_command(CLI::App& parent, Session& session) {
  auto options = std::make_shared<MoveBackupsOptions>();
  CLI::App* command = add_command(parent, "move-backups",
                                  "Move the backups in data directories to backup.storage; runs before a node starts");
  command->add_option("directories", options->data_dirs, "Data directories of nodes")->required()->type_name("DIR");
  command->add_option("--config", options->node.config_path, "The node's settings file (YAML; or CONFIG_PATH)")
      ->type_name("FILE");
  command->footer(format_examples(
      {"config-center deploy move-backups /var/lib/config-center --config /etc/config-center/config.yaml"}));
  set_handler(*command, session, [&session, options] { return run_move_backups(session, *options); });
}

}  // namespace cc::cli
