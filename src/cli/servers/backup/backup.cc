#include "server/backup/backup.h"

#include <cstdlib>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/system/thread_priority.h"
#include "base/text/text.h"
#include "cli/address.h"
#include "cli/commands.h"
#include "cli/option_checks.h"
#include "cli/releases/transfer/config_folder.h"
#include "cli/servers/backup/backup_output.h"
#include "cli/servers/node/node_settings.h"
#include "cli/session.h"
#include "cli/terminal.h"
#include "cli/translated.h"
#include "contract/cluster/backups.h"
#include "server/backup/backup_catalog.h"
#include "server/backup/changes_since_json.h"
#include "server/backup/cron.h"
#include "server/node/backup/backup_list.h"
#include "server/node/backup/postgres_history_backup.h"
#include "server/node/backup/restore.h"
#include "server/node/backup/scheduled_backups.h"
#include "server/node/backup/trial_restore.h"
#include "server/node/control_socket.h"

namespace cc::cli {
namespace {

const SystemClock kSystemClock;

struct BackupOptions {
  std::shared_ptr<NodeOptions> node = std::make_shared<NodeOptions>();
  std::string file, where, to;
  bool unsealed = false;
  std::string level = "rows";
  bool without_archive = false;
  int count = 5;
};

// "backed up 12 configs at revision 1042 to /backups/20261128T031500Z-r1042.ccbackup (1.2 MiB)"
std::string backed_up_text(const backup::Created& made, bool encrypted) {
  const auto& contents = made.manifest.contents;
  const auto& history = made.manifest.history;
  const Revision revision = contents.position.revision;
  const std::string where = made.file.where(), size = format_size(made.bytes);
  const std::string text =
      history && history->included()
          ? translated_plural(contents.configs,
                              "backed up {} config at revision {}, and the archive up to revision {}, to {} ({})",
                              "backed up {} configs at revision {}, and the archive up to revision {}, to {} ({})",
                              contents.configs, revision, history->revision, where, size)
          : translated_plural(contents.configs, "backed up {} config at revision {} to {} ({})",
                              "backed up {} configs at revision {} to {} ({})", contents.configs, revision, where,
                              size);
  return text + (encrypted ? "\n" : translated("; not encrypted: anyone with the file can read it\n"));
}

Result<> create_backup(Session& session, const BackupOptions& options) {
  TRY(const node::Settings settings, node_settings(*options.node));
  TRYV(node::flush_running_node(settings.data_dir));
  StateProgress progress(translated("backing up")), uploading(translated("storing"));
  if (settings.backup.priority == "idle") set_idle_priority();  // requests of clients have priority
  auto made =
      options.file.empty()
          ? node::back_up_to_storage(settings, !options.unsealed, kSystemClock, progress.teller(), uploading.teller())
          : node::back_up(settings, options.file, !options.unsealed, kSystemClock, progress.teller());
  if (!made) return fail(std::move(made).error());
  const auto& history = made->manifest.history;
  if (history && !history->error.empty())
    session.notice = translated("warning: cannot get the position of the archive: {}", history->error);
  boost::json::object output = json_of(made->manifest);
  output["file"] = made->file.where();
  output["bytes"] = made->bytes;
  if (const Path key = node::key_kept_here_alone(settings); !options.unsealed && !key.empty()) {
    output["key_file"] = key.string();
    if (!session.notice.empty()) session.notice += '\n';
    session.notice += translated(
        "warning: the encryption key of this backup is only in {} on this machine: keep a copy of that file elsewhere",
        key.string());
  }
  return session.print(output, [&] { return backed_up_text(*made, !options.unsealed); });
}

// A backup from the command line, and its decryption key.
struct Named {
  backup::File file;
  std::string key;
};
Result<Named> named(const node::Settings& settings, const BackupOptions& options) {
  Named out;
  TRY(out.file, node::find_backup(settings, options.file, kSystemClock));
  TRY(out.key, node::key_of_backup(settings, out.file));
  return out;
}

Result<> show_backup(Session& session, const BackupOptions& options) {
  TRY(const node::Settings settings, node_settings(*options.node));
  TRY(const Named one, named(settings, options));
  TRY(const backup::Manifest manifest, backup::manifest_of(one.file, one.key));
  return session.print(json_of(manifest), [&] { return text_of(manifest); });
}

// Whether the backup is in the storage, which also records verifications.
bool is_kept(const node::Settings& settings, const backup::File& file) {
  const auto storage = node::open_storage(settings, kSystemClock);
  if (!storage) return false;
  const std::string where = (*storage)->where(file.name);
  std::error_code error;
  return where == file.where() ||
         (settings.backup.type == "local" && std::filesystem::equivalent(where, file.where(), error));
}

std::string meaning_of(std::string_view level) {
  if (level == "checksums") return translated("the backup is complete, and all checksums match");
  if (level == "rows") return translated("all rows were read, and all content checksums match");
  return translated("all rows were read, and a node restored from the backup started and responded");
}

Result<> verify(Session& session, const BackupOptions& options) {
  TRY(const node::Settings settings, node_settings(*options.node));
  TRY(const Named one, named(settings, options));
  TRY(const TempDirectory scratch, TempDirectory::make());
  const Path beside = scratch.path() / "tmp";
  StateProgress progress(translated("verifying"));
  const bool whole = options.level != "checksums" && !options.without_archive;
  const auto level = options.level == "checksums" ? backup::Level::checksums : backup::Level::rows;
  TRY(const backup::Manifest manifest,
      whole ? node::verify_backup(settings, one.file, one.key, beside, kSystemClock, progress.teller())
            : backup::verify(one.file, one.key, level, beside, progress.teller()));
  if (options.level == "restored") {
    StateProgress restoring(translated("restoring"));
    TRYV(node::trial_restore(settings, one.file, beside, kSystemClock, restoring.teller()));
  }
  const bool has_history = manifest.history && manifest.history->included();
  const bool counts = level == backup::Level::rows && (whole || !has_history);
  if (counts && is_kept(settings, one.file)) {
    TRYV(options.level == "rows" ? backup::note_verified(one.file, kSystemClock.wall())
                                 : backup::note_restored(one.file, kSystemClock.wall()));
  }
  if (has_history && !whole)
    session.notice = translated("warning: the history was not restored, so the backup does not count as verified");
  boost::json::object output = json_of(manifest);
  output["verified"] = options.level;
  if (has_history) output["history_restored"] = whole;
  return session.print(output, [&] {
    const std::string history =
        has_history && whole ? translated("; the history was restored into temporary tables") : "";
    return translated("{} is good: {}\n\n{}", options.file, meaning_of(options.level) + history, text_of(manifest));
  });
}

// Renames the file when it is complete. If the key is available, verifies it like `verify --level checksums`.
Result<> download(Session& session, const BackupOptions& options) {
  TRY(const node::Settings settings, node_settings(*options.node));
  TRY(const Named one, named(settings, options));
  Path to = options.to.empty() ? Path(one.file.name) : Path(options.to);
  std::error_code error;
  if (std::filesystem::is_directory(to, error)) to /= one.file.name;
  StateProgress progress(translated("downloading"));
  TRY(const std::uint64_t bytes, backup::download(one.file, to, progress.teller()));
  return session.print({{"file", to.string()}, {"bytes", bytes}}, [&] {
    return translated("downloaded {} to {} ({}); to verify it: config-center backup verify {}\n", one.file.where(),
                      to.string(), format_size(bytes), to.string());
  });
}

Result<> compare(Session& session, const BackupOptions& options) {
  TRY(const node::Settings settings, node_settings(*options.node));
  TRY(const backup::File file, node::find_backup(settings, options.file, kSystemClock));
  TRYV(node::flush_running_node(settings.data_dir));
  TRY(const auto since, node::changed_since_backup(settings, file, kSystemClock));
  return session.print(backup::to_json(since), [&] { return text_of(since); });
}

Table table_of_backups() {
  return Table(columns({"FILE", "CREATED", "TIMELINE", "REVISION", "SIZE", "VERIFIED", "RESTORED", "TROUBLE"}));
}

Result<> list_backups_of_server(Session& session) {
  TRY(const auto report, session.call(contract::kListBackups));
  boost::json::array items;
  Table table = table_of_backups();
  const auto text = [](const std::optional<Wall>& time) { return time ? format_time(*time) : std::string(); };
  for (const contract::KnownBackup& each : report.backups) {
    const std::string file = report.where + each.name;
    // The members of a list that is made on the node, as far as the server sends them.
    boost::json::object item{{"file", file},
                             {"size", each.bytes},
                             {"verified", text(each.verified)},
                             {"restored", text(each.restored)},
                             {"trouble", each.error}};
    if (each.revision) {
      item["name"] = Path(each.name).stem().string();
      item["time"] = text(each.time);
      item["timeline"] = each.timeline;
      item["revision"] = *each.revision;
    }
    items.push_back(std::move(item));
    table.add(cells(file, each.time, each.timeline, each.revision, format_size(each.bytes), each.verified,
                    each.restored, each.error));
  }
  TRY(const std::string server, session.server());
  return session.print_table(items, table, translated("{} has no backups in {}", server, report.where));
}

// Whether the user has said where the settings or the data of a node are.
bool names_a_node(const NodeOptions& options) {
  const auto is_set = [](const char* name) {
    const char* const value = std::getenv(name);
    return value != nullptr && *value != '\0';
  };
  return !options.config.empty() || options.flags.contains("data_dir") || is_set("CONFIG_PATH") || is_set("DATA_DIR");
}

Result<> list_backups(Session& session, const BackupOptions& options) {
  if (!session.server_option.empty()) return list_backups_of_server(session);
  TRY(const node::Settings settings, node_settings(*options.node));
  TRY(const auto storage, node::open_storage(settings, kSystemClock));
  // On the machine of a node, a missing folder means that there are no backups yet. Elsewhere it means nothing.
  std::error_code absent;
  if (settings.backup.type == "local" && !std::filesystem::exists(storage->where(""), absent)) {
    const auto state = node::state_of(settings);
    if (!state && names_a_node(*options.node)) return fail(state.error());
    if (!state) return list_backups_of_server(session);
  }
  TRY(const std::string key, node::sealing_key(settings));
  TRY(auto all, backup::list(storage, key, kSystemClock.wall()));
  node::put_own_first(all, settings);
  boost::json::array items;
  Table table = table_of_backups();
  for (const backup::StoredBackup& each : all) {
    items.push_back(json_of(each));
    const auto& made = each.manifest;
    table.add(cells(each.file.where(), made ? cell(made->time) : "", made ? made->contents.timeline.id : "",
                    made ? cell(made->contents.position.revision) : "", format_size(each.bytes), each.verified,
                    each.restored, each.error));
  }
  return session.print_table(items, table, translated("no backups; to create one: config-center backup create"));
}

Result<> prune(Session& session, const BackupOptions& options) {
  TRY(const node::Settings settings, node_settings(*options.node));
  TRY(const std::string key, node::sealing_key(settings));
  TRY(const Path state, node::state_of(settings));
  TRY(const auto storage, node::open_storage(settings, kSystemClock));
  TRY(const auto all, node::own_backups(storage, key, state, kSystemClock.wall()));
  if (!session.dry_run) TRYV(backup::tidy(*storage));
  const auto old = backup::to_remove(all, node::retention_of(settings), node::age_by(state));
  boost::json::array names;
  std::string text;
  for (const backup::StoredBackup& each : old) {
    names.emplace_back(each.file.where());
    text += fmt::format("  {}\n", each.file.where());
  }
  const std::string what = translated_plural(old.size(), "remove {} backup out of {}", "remove {} backups out of {}",
                                             old.size(), all.size());
  if (session.dry_run || old.empty()) {
    return session.print({{"dry_run", session.dry_run}, {"removed", names}}, [&] {
      return old.empty() ? translated("nothing to delete: backup.retention keeps all backups\n")
                         : translated("would {}:\n{}", what, text);
    });
  }
  if (!session.yes) fmt::print(stderr, "{}", text);
  TRYV(session.confirm(what));
  for (const backup::StoredBackup& each : old)
    TRYV(backup::remove(each));
  return session.print({{"dry_run", false}, {"removed", names}}, [&] {
    return translated_plural(old.size(), "removed {} backup:\n{}", "removed {} backups:\n{}", old.size(), text);
  });
}

Result<> backup_schedule(Session& session, const BackupOptions& options) {
  TRY(const node::Settings settings, node_settings(*options.node));
  TRY(const backup::Cron cron, backup::Cron::parse(settings.backup.cron));
  boost::json::array runs;
  std::string text;
  Wall at = kSystemClock.wall();
  for (int i = 0; i < options.count; ++i) {
    TRY(at, cron.next(at));
    runs.emplace_back(format_time(at));
    text += fmt::format("  {}\n", time_text(at));
  }
  return session.print({{"cron", settings.backup.cron}, {"enabled", settings.backup.enabled}, {"next", runs}}, [&] {
    return fmt::format("{}{}\n{}", settings.backup.cron,
                       settings.backup.enabled
                           ? ""
                           : translated(" (scheduled backups are disabled: backup.schedule.enabled is false)"),
                       text);
  });
}

// In the format of `export`, so that `apply` can read it. Without revisions, so that the import replaces newer
// configs.
Tree tree_of(const std::vector<ReleasePtr>& configs, std::size_t prefix) {
  Tree tree;
  tree.entries.reserve(configs.size());
  for (const ReleasePtr& config : configs) {
    std::string name = config->key_text.substr(prefix);
    tree.listing.configs.emplace(name, ManifestEntry{.format = config->format,
                                                     .secret = config->secret,
                                                     .declared_type = config->declared_type,
                                                     .encrypted_data_key = config->encrypted_data_key});
    tree.entries.push_back({std::move(name), config->content.unguarded()});
  }
  return tree;
}

Result<> export_from_backup(Session& session, const BackupOptions& options) {
  TRY(const node::Settings settings, node_settings(*options.node));
  TRY(const Named backup, named(settings, options));
  TRY(const Where where, parse_where(options.where));
  if (where.environment.empty()) {
    return wrong_usage(
        translated("specify what to export: ENVIRONMENT, optionally followed by /APPLICATION, /CLUSTER and /NAME"));
  }
  TRY(const TempDirectory scratch, TempDirectory::make());
  StateProgress progress(translated("reading"));
  const bool one = !where.name_prefix.empty();
  const std::string prefix = one ? options.where : options.where + "/";
  TRY(auto configs, backup::configs_in(backup.file, backup.key, prefix, scratch.path() / "tmp", progress.teller()));
  if (one) {
    std::erase_if(configs, [&](const ReleasePtr& config) { return config->key_text != options.where; });
    if (configs.empty()) return fail(Code::not_found, translated("the backup contains no config {}", options.where));
    TRYV(write_file_or_output(options.to, configs.front()->content.unguarded(), configs.front()->secret ? 0600 : 0666));
  } else {
    TRYV(write_tree(options.to, tree_of(configs, prefix.size())));
  }
  if (options.to == "-") return {};
  return session.print({{"to", options.to}, {"configs", configs.size()}}, [&] {
    return translated_plural(configs.size(), "exported {} config from {} to {}\n",
                             "exported {} configs from {} to {}\n", configs.size(), options.file, options.to);
  });
}

void add_file(CLI::App& command, const std::shared_ptr<BackupOptions>& options) {
  command.add_option("file", options->file, "Backup: a file, or a name from `backup list`")
      ->required()
      ->type_name("FILE|NAME");
  add_node_options(command, options->node);
}

}  // namespace

void add_backup(CLI::App& root, Session& session) {
  CLI::App* group =
      add_command(root, "backup", "Create, verify and restore backups of a node's state and of the archive")
          ->require_subcommand(1);
  group->footer(examples({
      "config-center backup create /backups --config /etc/config-center/config.yaml",
      "config-center backup verify /backups/20261128T031500Z-r1042.ccbackup --config /etc/config-center/config.yaml",
  }));

  auto options = std::make_shared<BackupOptions>();
  CLI::App* command =
      add_command(*group, "create", "Back up the state of the node on this machine, running or stopped");
  command
      ->add_option("to", options->file,
                   "File to create, or a folder for a file named by time and revision; default: backup.storage")
      ->type_name("FILE|DIR");
  add_node_options(*command, options->node);
  add_setting(*command, options->node, "--archive", "backup.archive",
              "History in the archive: referenced or included; default: from the settings", "HOW");
  command->add_flag("--unencrypted", options->unsealed,
                    "Do not encrypt the backup with security.encryption_key: the .tar.zst can be read by anyone");
  command->footer(examples({
      "config-center backup create /backups --config /etc/config-center/config.yaml",
      "config-center backup create --data-dir ./data",
      "config-center backup create --config /etc/config-center/config.yaml --archive included",
      "config-center backup create today.tar.zst --data-dir ./data --unencrypted",
  }));
  on_run(*command, session, [&session, options] { return create_backup(session, *options); });

  options = std::make_shared<BackupOptions>();
  command =
      add_command(*group, "list", "List the backups in backup.storage; asks the server if this machine has no node");
  add_node_options(*command, options->node);
  command->footer(
      examples({"config-center backup list", "config-center backup list --config /etc/config-center/config.yaml",
                "config-center backup list --data-dir ./data -o json"}));
  on_run(*command, session, [&session, options] { return list_backups(session, *options); });

  options = std::make_shared<BackupOptions>();
  command = add_command(*group, "download", "Copy a backup from backup.storage to a file");
  add_file(*command, options);
  command
      ->add_option("to", options->to, "File to create, or a folder; default: the backup's name, in the current folder")
      ->type_name("FILE|DIR");
  command->footer(examples({
      "config-center backup download 20261128T031500Z-r1042 --config /etc/config-center/config.yaml",
      "config-center backup download 20261128T031500Z-r1042 today.ccbackup --data-dir ./data",
  }));
  on_run(*command, session, [&session, options] { return download(session, *options); });

  options = std::make_shared<BackupOptions>();
  command = add_command(*group, "prune", "Delete the backups that backup.retention does not keep");
  add_node_options(*command, options->node);
  add_yes(*command, session);
  add_dry_run(*command, session);
  command->footer(examples({"config-center backup prune --config /etc/config-center/config.yaml --dry-run",
                            "config-center backup prune --data-dir ./data --yes"}));
  on_run(*command, session, [&session, options] { return prune(session, *options); });

  options = std::make_shared<BackupOptions>();
  command = add_command(*group, "schedule", "Show when the next scheduled backups will run");
  add_node_options(*command, options->node);
  command->add_option("--count", options->count, "Number of runs to show")
      ->check(between(1, 1000))
      ->capture_default_str()
      ->type_name("N");
  command->footer(examples({"config-center backup schedule --config /etc/config-center/config.yaml",
                            "config-center backup schedule --count 10"}));
  on_run(*command, session, [&session, options] { return backup_schedule(session, *options); });

  options = std::make_shared<BackupOptions>();
  command = add_command(*group, "show", "Show the manifest of a backup");
  add_file(*command, options);
  command->footer(examples({"config-center backup show today.ccbackup --data-dir ./data"}));
  on_run(*command, session, [&session, options] { return show_backup(session, *options); });

  options = std::make_shared<BackupOptions>();
  command = add_command(*group, "verify", "Verify that a backup is complete and can be restored");
  add_file(*command, options);
  command
      ->add_option("--level", options->level,
                   "checksums: reads the whole file; rows: also reads all rows of the state, and restores any included "
                   "history into temporary tables of the database; restored: also restores a node in a temporary "
                   "folder, which must start and respond")
      ->check(one_of({"checksums", "rows", "restored"}))
      ->capture_default_str()
      ->type_name("LEVEL");
  command->add_flag(
      "--without-archive", options->without_archive,
      "Do not restore the included history: needs no database, and the backup does not count as verified");
  command->footer(examples({"config-center backup verify today.ccbackup --data-dir ./data",
                            "config-center backup verify today.ccbackup --level checksums",
                            "config-center backup verify today.ccbackup --without-archive --data-dir ./data",
                            "config-center backup verify today.ccbackup --level restored --data-dir ./data"}));
  on_run(*command, session, [&session, options] { return verify(session, *options); });

  options = std::make_shared<BackupOptions>();
  command = add_command(*group, "export", "Export configs from a backup, to publish them again with `apply`");
  add_file(*command, options);
  command->add_option("where", options->where, "environment[/application[/cluster[/name]]]")
      ->required()
      ->type_name("WHERE");
  command
      ->add_option("to", options->to,
                   "Folder, .zip file, or - for a zip on standard output; for a single config: its content")
      ->required()
      ->type_name("DIR|FILE");
  command->footer(
      examples({"config-center backup export today.ccbackup dev/shop ./shop --data-dir ./data",
                "config-center backup export today.ccbackup dev/shop/default/application.yaml - --data-dir ./data"}));
  on_run(*command, session, [&session, options] { return export_from_backup(session, *options); });

  options = std::make_shared<BackupOptions>();
  command = add_command(*group, "compare", "Show the changes since a backup, which a restore would lose");
  add_file(*command, options);
  command->footer(examples({"config-center backup compare today.ccbackup --data-dir ./data",
                            "config-center backup compare today.ccbackup --data-dir ./data -o json > since.json"}));
  on_run(*command, session, [&session, options] { return compare(session, *options); });

  add_restore(*group, session);
}

}  // namespace cc::cli
