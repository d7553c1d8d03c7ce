#include "server/backup/backup.h"

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/system/thread_priority.h"
#include "base/text/text.h"
#include "cli/address.h"
#include "cli/commands.h"
#include "cli/i18n.h"
#include "cli/option_validators.h"
#include "cli/releases/transfer/config_tree.h"
#include "cli/servers/backup/backup_argument.h"
#include "cli/servers/backup/backup_output.h"
#include "cli/servers/backup/upgrade_report.h"
#include "cli/servers/node/node_settings.h"
#include "cli/session.h"
#include "cli/terminal.h"
#include "contract/cluster/backups.h"
#include "server/backup/backup_catalog.h"
#include "server/backup/changes_since_backup_json.h"
#include "server/backup/cron.h"
#include "server/node/backup/archive_backup.h"
#include "server/node/backup/backup_lookup.h"
#include "server/node/backup/backup_scheduler.h"
#include "server/node/backup/key_recovery.h"
#include "server/node/backup/restore.h"
#include "server/node/backup/stored_backup_catalog.h"
#include "server/node/backup/trial_restore.h"
#include "server/node/control_socket.h"

namespace cc::cli {
namespace {

struct BackupOptions {
  std::shared_ptr<NodeSettingsOptions> node = std::make_shared<NodeSettingsOptions>();
  std::string file, scope, destination;
  bool unencrypted = false, reveal = false;
  std::string level = "rows";
  bool without_archive = false;
  int count = 5;
};

// "backed up 12 configs at revision 1042 to /backups/20261128T031500Z-r1042.ccbackup (1.2 MiB)"
std::string format_created_backup(const backup::CreateBackupResult& created, bool encrypted) {
  const auto& contents = created.manifest.state_summary;
  const auto& history = created.manifest.archive;
  const Revision revision = contents.position.revision;
  const std::string location = created.file.location(), size = format_byte_size(created.size_bytes);
  const std::string text =
      history && history->has_dump()
          ? tr_plural(contents.config_count,
                      "backed up {} config at revision {}, and the archive up to revision {}, to {} ({})",
                      "backed up {} configs at revision {}, and the archive up to revision {}, to {} ({})",
                      contents.config_count, revision, history->revision, location, size)
          : tr_plural(contents.config_count, "backed up {} config at revision {} to {} ({})",
                      "backed up {} configs at revision {} to {} ({})", contents.config_count, revision, location,
                      size);
  return text + (encrypted ? "\n" : tr("; not encrypted: anyone with the file can read it\n"));
}

Result<> create_backup(Session& session, const BackupOptions& options) {
  TRY(const node::Settings settings, load_node_settings(*options.node));
  TRYV(node::flush_state_file_if_running(settings.data_dir));
  BackupProgressBar progress(tr("backing up")), uploading(tr("storing"));
  if (settings.backup.priority == "idle") set_thread_idle_priority();  // requests of clients have priority
  auto created = node::create_backup(settings, options.file, !options.unencrypted, SystemClock(),
                                     progress.make_callback(), uploading.make_callback());
  if (!created) return fail(std::move(created).error());
  const auto& history = created->manifest.archive;
  if (history && !history->position_read_error.empty())
    session.add_notice(tr("warning: the backup has nothing of the archive: {}", history->position_read_error));
  boost::json::object output = backup_to_json(created->manifest);
  output["file"] = created->file.location();
  output["bytes"] = created->size_bytes;
  std::string recovery;
  if (const Path key = node::generated_encryption_key_path(settings); !options.unencrypted && !key.empty()) {
    output["key_file"] = key.string();
    output["recovery_users"] = boost::json::value_from(created->recovery_users);
    if (!created->recovery_users.empty()) {
      recovery = tr("it carries its encryption key: on another machine, the current password of {} opens it\n",
                    fmt::to_string(fmt::join(created->recovery_users, ", ")));
    } else if (settings.backup.recovery_secret.empty()) {
      session.add_notice(
          tr("warning: no administrator has a password, so only the key in {} opens this backup: set "
             "backup.recovery_secret_file",
             key.string()));
    }
  }
  return session.print(output, [&] { return format_created_backup(*created, !options.unencrypted) + recovery; });
}

// A backup from the command line, and its decryption key.
struct BackupRef {
  backup::StorageFileRef file;
  std::string key;
};
Result<BackupRef> resolve_backup(const node::Settings& settings, const BackupOptions& options) {
  BackupRef out;
  TRY(out.file, find_named_backup(settings, options.file));
  TRY(out.key, node::find_backup_encryption_key(settings, out.file));
  return out;
}

Result<> show_backup(Session& session, const BackupOptions& options) {
  TRY(const node::Settings settings, load_settings_to_read(*options.node, options.file));
  TRY(const BackupRef ref, resolve_backup(settings, options));
  TRY(const backup::Manifest manifest, backup::read_manifest(ref.file, ref.key));
  return session.print(backup_to_json(manifest), [&] { return format_backup_manifest(manifest); });
}

// Whether the backup is in the storage, which also records verifications.
bool is_in_backup_storage(const node::Settings& settings, const backup::StorageFileRef& file) {
  const auto storage = node::open_backup_storage(settings);
  if (!storage) return false;
  const std::string location = (*storage)->location(file.name);
  std::error_code error;
  return location == file.location() ||
         (settings.backup.type == "local" && std::filesystem::equivalent(location, file.location(), error));
}

std::string describe_verify_level(std::string_view level) {
  if (level == "checksums") return tr("the backup is complete, and all checksums match");
  if (level == "rows") return tr("all rows were read, and all content checksums match");
  return tr("all rows were read, and a node restored from the backup started and responded");
}

Result<> run_backup_verify(Session& session, const BackupOptions& options) {
  TRY(const node::Settings settings, load_settings_to_read(*options.node, options.file));
  TRY(const BackupRef ref, resolve_backup(settings, options));
  TRY(const TempDirectory scratch, TempDirectory::create());
  const Path temp_path = scratch.path() / "tmp";
  BackupProgressBar progress(tr("verifying"));
  const bool with_history = options.level != "checksums" && !options.without_archive;
  const auto level = options.level == "checksums" ? backup::VerifyLevel::checksums : backup::VerifyLevel::rows;
  TRY(const backup::Manifest manifest,
      with_history
          ? node::verify_backup(settings, ref.file, ref.key, temp_path, SystemClock(), progress.make_callback())
          : backup::verify_backup(ref.file, ref.key, level, temp_path, progress.make_callback()));
  if (options.level == "restored") {
    BackupProgressBar restoring(tr("restoring"));
    TRYV(node::run_trial_restore(settings, ref.file, temp_path, SystemClock(), restoring.make_callback()));
  }
  const bool has_history = manifest.archive && manifest.archive->has_dump();
  const bool counts_as_verified = level == backup::VerifyLevel::rows && (with_history || !has_history);
  if (counts_as_verified && is_in_backup_storage(settings, ref.file)) {
    TRYV(options.level == "rows" ? backup::mark_verified(ref.file, SystemClock().wall_time())
                                 : backup::mark_restore_tested(ref.file, SystemClock().wall_time()));
  }
  if (has_history && !with_history)
    session.add_notice(tr("warning: the history was not restored, so the backup does not count as verified"));
  boost::json::object output = backup_to_json(manifest);
  output["verified"] = options.level;
  if (has_history) output["history_restored"] = with_history;
  std::string upgrade_text;
  const bool is_from_1_1 = manifest.product_version.starts_with("1.");
  if (level == backup::VerifyLevel::rows && (is_from_1_1 || manifest.product_version.starts_with("2.0."))) {
    BackupProgressBar checking(tr("verifying"));
    TRY(const backup::UpgradeInventory inventory,
        backup::read_upgrade_inventory(ref.file, ref.key, temp_path, checking.make_callback()));
    const UpgradeReport report = make_upgrade_report(inventory, is_from_1_1);
    add_to_json(report, output);
    upgrade_text = "\n" + format_upgrade_report(report);
  }
  return session.print(output, [&] {
    std::string text = tr("{} is good: {}\n", options.file, describe_verify_level(options.level));
    if (has_history && with_history) text += tr("the history was restored into temporary tables\n");
    return text + '\n' + format_backup_manifest(manifest) + upgrade_text;
  });
}

// Renames the file when it is complete. If the key is available, verifies it like `backup verify --level checksums`.
Result<> run_backup_download(Session& session, const BackupOptions& options) {
  // The key is needed only to find the latest backup.
  TRY(const node::Settings settings, options.file == node::kLatestBackup
                                         ? load_settings_to_read(*options.node, options.file)
                                         : load_node_settings(*options.node));
  TRY(const BackupRef ref, resolve_backup(settings, options));
  Path destination = options.destination.empty() ? Path(ref.file.name) : Path(options.destination);
  std::error_code error;
  if (std::filesystem::is_directory(destination, error)) destination /= ref.file.name;
  if (destination == node::kLatestBackup) destination = "." / destination;  // The hint below must name this file.
  BackupProgressBar progress(tr("downloading"));
  TRY(const std::uint64_t bytes, backup::download_backup(ref.file, destination, progress.make_callback()));
  return session.print({{"file", destination.string()}, {"bytes", bytes}},
                       tr("downloaded {} to {} ({}); to verify it: config-center backup verify {}\n",
                          ref.file.location(), destination.string(), format_byte_size(bytes), destination.string()));
}

Result<> write_backup_key(Session& session, const BackupOptions& options) {
  TRY(const node::Settings settings, load_settings_to_read(*options.node, options.file));
  TRY(const BackupRef ref, resolve_backup(settings, options));
  TRYV(backup::read_manifest(ref.file, ref.key));
  if (backup::read_manifest(ref.file, "")) return usage_error(tr("{} is not encrypted", ref.file.location()));
  if (options.destination == "-") return write_stdout(ref.key + "\n");
  TRY(FileWriter file, FileWriter::create(options.destination, 0600));  // another key must not be overwritten
  TRYV(file.write(ref.key + "\n"));
  TRYV(file.finish());
  return session.print(
      {{"file", options.destination}},
      tr("wrote the encryption key to {}; use it as security.encryption_key_file\n", options.destination));
}

// Finds the backup, and a later one if this machine has no state to compare it with.
Result<node::RestoreRequest> prepare_comparison(const node::Settings& settings, const BackupOptions& options) {
  TRY(const BackupRef ref, resolve_backup(settings, options));
  TRYV(node::flush_state_file_if_running(settings.data_dir));
  node::RestoreRequest request{.backup = ref.file};
  if (node::find_state_file(settings)) return request;
  TRY(const backup::Manifest manifest, backup::read_manifest(ref.file, ref.key));
  TRY(request.later_backup, node::find_later_stored_backup(settings, options.file, manifest, SystemClock()));
  return request;
}

Result<> run_backup_compare(Session& session, const BackupOptions& options) {
  TRY(const node::Settings settings, load_settings_to_read(*options.node, options.file));
  TRY(const node::RestoreRequest request, prepare_comparison(settings, options));
  TRY(const auto since, node::read_changes_since_backup(settings, request.backup, request.later_backup, SystemClock()));
  if (!since.later_backup.empty())
    session.add_notice(tr("this node has no data, so the later backup {} was compared", since.later_backup));
  return session.print(backup::to_json(since), [&] { return format_changes_since_backup(since); });
}

TextTable make_backup_table() {
  return TextTable(
      translate_table_headers({"FILE", "CREATED", "TIMELINE", "REVISION", "SIZE", "VERIFIED", "RESTORED", "ERROR"}));
}

Result<> list_remote_backups(Session& session) {
  TRY(const auto report, session.call(contract::kListBackups));
  boost::json::array items;
  TextTable table = make_backup_table();
  const auto text = [](const std::optional<Timestamp>& time) { return time ? format_timestamp(*time) : std::string(); };
  for (const contract::BackupInfo& entry : report.backups) {
    const std::string file = report.location + entry.name;
    // The members of a list that is made on the node, as far as the server sends them.
    boost::json::object item{{"file", file},
                             {"size", entry.size_bytes},
                             {"verified", text(entry.verified_at)},
                             {"restored", text(entry.restore_tested_at)},
                             {"error", entry.error}};
    if (entry.revision) {
      item["name"] = Path(entry.name).stem().string();
      item["time"] = text(entry.created_at);
      item["timeline"] = entry.timeline;
      item["revision"] = *entry.revision;
    }
    items.push_back(std::move(item));
    table.add_row(make_row(file, entry.created_at, entry.timeline, entry.revision, format_byte_size(entry.size_bytes),
                           entry.verified_at, entry.restore_tested_at, entry.error));
  }
  TRY(const std::string server, session.current_server_url());
  return session.print_table(items, table, tr("{} has no backups in {}", server, report.location));
}

// Whether the user has said where the settings or the data of a node are.
bool has_node_location(const NodeSettingsOptions& options) {
  return !options.config_path.empty() || options.overrides.contains("data_dir") ||
         !getenv_or_empty("CONFIG_PATH").empty() || !getenv_or_empty("DATA_DIR").empty();
}

Result<> list_backups(Session& session, const BackupOptions& options) {
  if (!session.server_option.empty()) return list_remote_backups(session);
  TRY(node::Settings settings, load_node_settings(*options.node));
  TRY(const auto storage, node::open_backup_storage(settings));
  // On the machine of a node, a missing directory means that there are no backups yet. Elsewhere it means nothing.
  std::error_code error;
  if (settings.backup.type == "local" && !std::filesystem::exists(storage->location(""), error)) {
    const auto state = node::find_state_file(settings);
    if (!state && has_node_location(*options.node)) return fail(state.error());
    if (!state) return list_remote_backups(session);
  }
  // The files are worth listing even if they cannot be opened.
  if (const auto recovered = node::recover_encryption_key(settings, std::string(node::kLatestBackup), {}); !recovered) {
    if (recovered.error().code != Code::invalid_argument) return recovered;
    session.add_notice(tr("warning: {}", localize_message(recovered.error())));
  }
  TRY(const std::string key, node::load_encryption_key(settings));
  TRY(auto backups, backup::list_backups(storage, key, SystemClock().wall_time()));
  node::sort_current_timeline_first(backups, settings);
  boost::json::array items;
  TextTable table = make_backup_table();
  for (const backup::StoredBackup& entry : backups) {
    items.push_back(backup_to_json(entry));
    const auto& manifest = entry.manifest;
    table.add_row(make_row(entry.file.location(), manifest ? to_cell(manifest->created_at) : "",
                           manifest ? manifest->state_summary.timeline.id : "",
                           manifest ? to_cell(manifest->state_summary.position.revision) : "",
                           format_byte_size(entry.size_bytes), entry.verified_at, entry.restore_tested_at,
                           entry.read_error));
  }
  return session.print_table(items, table, tr("no backups; to create one: config-center backup create"));
}

Result<> run_backup_prune(Session& session, const BackupOptions& options) {
  TRY(const node::Settings settings, load_node_settings(*options.node));
  TRY(const std::string key, node::load_encryption_key(settings));
  TRY(const Path state, node::find_state_file(settings));
  TRY(const auto storage, node::open_backup_storage(settings));
  TRY(const auto backups, node::list_current_timeline_backups(storage, key, state, SystemClock().wall_time()));
  if (!session.dry_run) TRYV(backup::remove_orphaned_files(*storage));
  const auto expired = backup::select_expired_backups(backups, node::make_backup_retention_policy(settings),
                                                      node::make_revision_age_function(state));
  boost::json::array names;
  std::string text;
  for (const backup::StoredBackup& entry : expired) {
    names.emplace_back(entry.file.location());
    text += fmt::format("  {}\n", entry.file.location());
  }
  if (session.dry_run || expired.empty()) {
    return session.print(
        {{"dry_run", session.dry_run}, {"removed", names}},
        expired.empty() ? tr("nothing to delete: backup.retention keeps all backups\n")
                        : tr_plural(expired.size(), "would remove {} backup out of {}:\n{}",
                                    "would remove {} backups out of {}:\n{}", expired.size(), backups.size(), text));
  }
  if (!session.assume_yes) fmt::print(stderr, "{}", text);
  TRYV(session.confirm(tr_plural(expired.size(), "Really remove {} backup out of {}?",
                                 "Really remove {} backups out of {}?", expired.size(), backups.size())));
  for (const backup::StoredBackup& entry : expired)
    TRYV(backup::remove_backup(entry));
  return session.print(
      {{"dry_run", false}, {"removed", names}},
      tr_plural(expired.size(), "removed {} backup:\n{}", "removed {} backups:\n{}", expired.size(), text));
}

Result<> show_backup_schedule(Session& session, const BackupOptions& options) {
  TRY(const node::Settings settings, load_node_settings(*options.node));
  TRY(const backup::CronSchedule cron, backup::CronSchedule::parse(settings.backup.cron));
  boost::json::array runs;
  std::string text;
  Timestamp next_at = SystemClock().wall_time();
  for (int i = 0; i < options.count; ++i) {
    TRY(next_at, cron.next_run_time(next_at));
    runs.emplace_back(format_timestamp(next_at));
    text += fmt::format("  {}\n", format_display_time(next_at));
  }
  const std::string note =
      settings.backup.enabled ? "" : tr(" (scheduled backups are disabled: backup.schedule.enabled is false)");
  return session.print({{"cron", settings.backup.cron}, {"enabled", settings.backup.enabled}, {"next", runs}},
                       settings.backup.cron + note + "\n" + text);
}

// In the format of `export`, so that `apply` can read it. Without revisions, so that the import replaces newer
// configs.
ConfigTree build_config_tree(const std::vector<ReleasePtr>& configs, std::size_t prefix_length) {
  ConfigTree tree;
  tree.entries.reserve(configs.size());
  for (const ReleasePtr& config : configs) {
    std::string name = config->address_text.substr(prefix_length);
    tree.manifest.configs.emplace(name, ManifestEntry{.format = config->format,
                                                      .secret = config->is_secret,
                                                      .declared_type = config->declared_type,
                                                      .encrypted_data_key = config->encrypted_data_key});
    tree.entries.push_back({std::move(name), config->content.unchecked_bytes()});
  }
  return tree;
}

Result<> export_from_backup(Session& session, const BackupOptions& options) {
  TRY(const node::Settings settings, load_settings_to_read(*options.node, options.file));
  TRY(const node::RestoreRequest request, prepare_comparison(settings, options));
  TRY(const AddressFilter filter, parse_address_filter(options.scope));
  if (filter.environment.empty()) {
    return usage_error(
        tr("specify what to export: ENVIRONMENT, optionally followed by /APPLICATION, /CLUSTER and /NAME"));
  }
  BackupProgressBar progress(tr("reading"));
  const bool single_config = !filter.name_prefix.empty();
  const std::string prefix = single_config || options.scope.ends_with('/') ? options.scope : options.scope + "/";
  TRY(auto configs, node::read_restored_configs(settings, request, prefix, SystemClock(), progress.make_callback()));
  std::vector<std::string> masked;
  if (single_config) {
    std::erase_if(configs, [&](const ReleasePtr& config) { return config->address_text != options.scope; });
    if (configs.empty()) return fail(Code::not_found, tr("the backup contains no config {}", options.scope));
    const Release& config = *configs.front();
    if (config.is_secret && !options.reveal)
      return fail(Code::permission_denied, tr("{} is secret. To export it in clear text, add --reveal", options.scope));
    TRYV(write_file_or_stdout(options.destination, config.content.unchecked_bytes(), config.is_secret));
  } else {
    ConfigTree tree = build_config_tree(configs, prefix.size());
    if (!options.reveal) mask_secret_files(tree);
    TRYV(write_tree_to_destination(options.destination, tree));
    masked = report_masked_files(tree, options.reveal);
  }
  if (options.destination == "-") return {};
  return session.print(
      {{"to", options.destination}, {"configs", configs.size()}, {"masked", boost::json::value_from(masked)}},
      tr_plural(configs.size(), "exported {} config from {} to {}\n", "exported {} configs from {} to {}\n",
                configs.size(), options.file, options.destination));
}

void add_backup_argument(CLI::App& command, const std::shared_ptr<BackupOptions>& options) {
  add_backup_name_argument(command, options->file);
  add_node_options(command, options->node);
}

}  // namespace

void add_backup_command(CLI::App& root, Session& session) {
  CLI::App* group =
      add_command_group(root, "backup", "Create, verify and restore backups of a node's state and of the archive");
  group->footer(format_examples({
      "config-center backup create /backups --config /etc/config-center/config.yaml",
      "config-center backup verify /backups/20261128T031500Z-r1042.ccbackup --config /etc/config-center/config.yaml",
  }));

  auto options = std::make_shared<BackupOptions>();
  CLI::App* command =
      add_command(*group, "create", "Back up the state of the node on this machine, running or stopped");
  command
      ->add_option("to", options->file,
                   "File to create, or a directory for a file named by time and revision; default: backup.storage")
      ->type_name("FILE|DIR");
  add_node_options(*command, options->node);
  add_setting_option(*command, options->node, "--archive", "backup.archive",
                     "History in the archive: referenced or included; default: from the settings", "HOW");
  command->add_flag("--unencrypted", options->unencrypted,
                    "Do not encrypt the backup with security.encryption_key: the .tar.zst can be read by anyone");
  command->footer(format_examples({
      "config-center backup create /backups --config /etc/config-center/config.yaml",
      "config-center backup create --data-dir ./data",
      "config-center backup create --config /etc/config-center/config.yaml --archive referenced",
      "config-center backup create today.tar.zst --data-dir ./data --unencrypted",
  }));
  set_handler(*command, session, [&session, options] { return create_backup(session, *options); });

  command =
      add_command(*group, "list", "List the backups in backup.storage; asks the server if this machine has no node");
  add_node_options(*command, options->node);
  command->footer(
      format_examples({"config-center backup list", "config-center backup list --config /etc/config-center/config.yaml",
                       "config-center backup list --data-dir ./data -o json"}));
  set_handler(*command, session, [&session, options] { return list_backups(session, *options); });

  command = add_command(*group, "download", "Copy a backup from backup.storage to a file");
  add_backup_argument(*command, options);
  command
      ->add_option("to", options->destination,
                   "File to create, or a directory; default: the backup's name, in the current directory")
      ->type_name("FILE|DIR");
  command->footer(format_examples({
      "config-center backup download 20261128T031500Z-r1042 --config /etc/config-center/config.yaml",
      "config-center backup download 20261128T031500Z-r1042 today.ccbackup --data-dir ./data",
  }));
  set_handler(*command, session, [&session, options] { return run_backup_download(session, *options); });

  command = add_command(*group, "prune", "Delete the backups that backup.retention does not keep");
  add_node_options(*command, options->node);
  add_yes_flag(*command, session);
  add_dry_run_flag(*command, session);
  command->footer(format_examples({"config-center backup prune --config /etc/config-center/config.yaml --dry-run",
                                   "config-center backup prune --data-dir ./data --yes"}));
  set_handler(*command, session, [&session, options] { return run_backup_prune(session, *options); });

  command = add_command(*group, "schedule", "Show when the next scheduled backups will run");
  add_node_options(*command, options->node);
  command->add_option("--count", options->count, "Number of runs to show")
      ->check(in_range(1, 1000))
      ->capture_default_str()
      ->type_name("N");
  command->footer(format_examples({"config-center backup schedule --config /etc/config-center/config.yaml",
                                   "config-center backup schedule --count 10"}));
  set_handler(*command, session, [&session, options] { return show_backup_schedule(session, *options); });

  command = add_command(*group, "show", "Show the manifest of a backup");
  add_backup_argument(*command, options);
  command->footer(format_examples({"config-center backup show today.ccbackup --data-dir ./data"}));
  set_handler(*command, session, [&session, options] { return show_backup(session, *options); });

  command = add_command(*group, "verify", "Verify that a backup is complete and can be restored");
  add_backup_argument(*command, options);
  command
      ->add_option("--level", options->level,
                   "checksums: reads the whole file; rows: also reads all rows of the state, and restores any included "
                   "history into temporary tables of the database; restored: also restores a node in a temporary "
                   "directory, which must start and respond")
      ->check(one_of({"checksums", "rows", "restored"}))
      ->capture_default_str()
      ->type_name("LEVEL");
  command->add_flag(
      "--without-archive", options->without_archive,
      "Do not restore the included history: needs no database, and the backup does not count as verified");
  command->footer(format_examples({"config-center backup verify latest --config /etc/config-center/config.yaml",
                                   "config-center backup verify today.ccbackup --level checksums",
                                   "config-center backup verify today.ccbackup --without-archive --data-dir ./data",
                                   "config-center backup verify today.ccbackup --level restored --data-dir ./data"}));
  set_handler(*command, session, [&session, options] { return run_backup_verify(session, *options); });

  command = add_command(*group, "export", "Export configs from a backup, to publish them again with `apply`");
  add_backup_argument(*command, options);
  command->add_option("prefix", options->scope, "environment[/application[/cluster[/name]]]")
      ->required()
      ->type_name("PREFIX");
  command
      ->add_option("to", options->destination,
                   "Directory, .zip file, or - for a zip on standard output; for a single config: its content")
      ->required()
      ->type_name("DIR|FILE");
  command->add_flag("--reveal", options->reveal, "Write secret configs in clear text, not as ***");
  command->footer(
      format_examples({"config-center backup export today.ccbackup dev/shop ./shop --data-dir ./data",
                       "config-center backup export today.ccbackup dev/shop/application.yaml - --data-dir ./data"}));
  set_handler(*command, session, [&session, options] { return export_from_backup(session, *options); });

  command = add_command(*group, "key", "Recover the encryption key that a backup carries, with its recovery secret");
  add_backup_argument(*command, options);
  command->add_option("to", options->destination, "File to create, or - for standard output")
      ->required()
      ->type_name("FILE|-");
  command->footer(
      format_examples({"config-center backup key today.ccbackup encryption_key --recovery-secret-file secret"}));
  set_handler(*command, session, [&session, options] { return write_backup_key(session, *options); });

  command = add_command(*group, "compare", "Show the changes since a backup, which a restore would lose");
  add_backup_argument(*command, options);
  command->footer(
      format_examples({"config-center backup compare today.ccbackup --data-dir ./data",
                       "config-center backup compare today.ccbackup --data-dir ./data -o json > since.json"}));
  set_handler(*command, session, [&session, options] { return run_backup_compare(session, *options); });

  add_restore_command(*group, session);
}

}  // namespace cc::cli
