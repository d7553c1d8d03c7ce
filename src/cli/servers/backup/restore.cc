#include "server/node/backup/restore.h"

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "cli/commands.h"
#include "cli/i18n.h"
#include "cli/servers/backup/backup_argument.h"
#include "cli/servers/backup/backup_output.h"
#include "cli/servers/node/node_settings.h"
#include "cli/session.h"
#include "server/backup/backup.h"
#include "server/node/backup/archive_backup.h"
#include "server/node/backup/backup_lookup.h"

namespace cc::cli {
namespace {

using ClientState = state::RestoreOptions::PostBackupChanges;

struct RestoreOptions {
  std::shared_ptr<NodeSettingsOptions> node = std::make_shared<NodeSettingsOptions>();
  std::string file, since;
  bool nothing_newer = false, replace = false, with_archive = false, only_archive = false, discard_new_access = false;
};

std::string restore_instructions() {
  return tr(
      "To restore a whole cluster, stop all nodes of raft.peers, restore the same backup with the same options on each "
      "of\n"
      "them, and then start them. If only one node has lost its data, do not restore it: start it without a data "
      "directory,\n"
      "and it copies the data from the other nodes.\n");
}

// Whether the archive contains the history that the backup needs, and what to do if it does not.
struct HistoryOutput {
  boost::json::object json;
  std::string text;
};

std::string format_archive_note(const node::ArchiveInfo& current, const backup::Manifest& manifest) {
  const bool included = manifest.archive && manifest.archive->has_dump();
  const Revision revision = manifest.state_summary.position.revision;
  const std::string restore_hint =
      included ? tr("; to restore it from the backup: config-center backup restore FILE --only-archive") : "";
  if (!current.error.empty())
    return tr("the archive cannot be used yet: {}", current.error) + (current.has_rows ? "" : restore_hint);
  if (current.revision >= revision) return {};
  return tr("the archive ends at revision {}, and the backup at {}: the nodes write the missing changes that they "
            "still have",
            current.revision, revision) +
         restore_hint;
}

HistoryOutput describe_restored_history(const node::HistoryRestoreResult& history) {
  HistoryOutput out{.json = {{"location", history.archive_location},
                             {"revision", history.revision},
                             {"set_aside", history.previous_archive.name}},
                    .text = tr("restored the history to the archive at {}, up to revision {}\n",
                               history.archive_location, history.revision)};
  if (const auto& aside = history.previous_archive; !aside.name.empty())
    out.text += tr("the previous data is in {}; to delete it: {}\n", aside.name, aside.drop_statement);
  return out;
}

HistoryOutput describe_history(const node::Settings& settings, const node::RestoreResult& result) {
  if (result.history) return describe_restored_history(*result.history);
  const backup::Manifest& manifest = result.manifest;
  if (settings.database.host.empty()) {
    if (!manifest.archive) return {};
    const std::string location = format_archive_location(*manifest.archive);
    return {.json = {{"location", location}, {"note", "database.host is not set"}},
            .text = tr("the history is in the archive at {}, but database.host is not set\n", location)};
  }
  const auto current = node::inspect_archive(settings, manifest.state_summary.position.cluster_id, SystemClock());
  const std::string note = format_archive_note(current, manifest);
  return {.json = {{"location", current.location}, {"revision", current.revision}, {"note", note}},
          .text = note.empty() ? tr("the history is in the archive at {}, up to revision {}\n", current.location,
                                    current.revision)
                               : tr("the history is in the archive at {}; {}\n", current.location, note)};
}

Result<node::RestoreRequest> build_restore_request(const RestoreOptions& options, const node::Settings& settings) {
  if (options.nothing_newer && !options.since.empty()) return usage_error(tr("use either --since or --nothing-newer"));
  if (options.file == node::kLatestBackup && settings.backup.type == "local" && settings.raft.peers.contains(','))
    return usage_error(
        tr("each node has its own latest backup, because backup.storage is local, and all nodes must restore the same "
           "one: copy one backup to every node, and specify its name"));
  TRY(backup::StorageFileRef file, find_named_backup(settings, options.file));
  node::RestoreRequest request{.backup = std::move(file),
                               .later_changes = options.nothing_newer    ? ClientState::none
                                                : !options.since.empty() ? ClientState::known
                                                                         : ClientState::unknown,
                               .replace_existing = options.replace,
                               .restore_archive = options.with_archive,
                               .discards_new_access = options.discard_new_access};
  if (request.later_changes == ClientState::known) {
    TRY(const std::string text, read_file_or_stdin(options.since));
    TRY(request.changes_since_backup, or_usage_error(backup::parse_changes_since_backup(text)));
    if (!request.changes_since_backup.later_backup.empty()) request.later_changes = ClientState::partially_known;
  }
  return request;
}

std::string describe_restore(const node::RestoreRequest& request, const backup::Manifest& manifest,
                             const node::Settings& settings) {
  const auto count = manifest.state_summary.config_count;
  const auto revision = manifest.state_summary.position.revision;
  if (request.restore_archive) {
    return tr_plural(count, "would restore {} ({} config, revision {}) to {}, and its history to the archive at {}",
                     "would restore {} ({} configs, revision {}) to {}, and its history to the archive at {}",
                     manifest.backup_name(), count, revision, settings.data_dir.string(), settings.database.host);
  }
  return tr_plural(count, "would restore {} ({} config, revision {}) to {}",
                   "would restore {} ({} configs, revision {}) to {}", manifest.backup_name(), count, revision,
                   settings.data_dir.string());
}

std::string format_restore_question(const node::RestoreRequest& request, const backup::Manifest& manifest,
                                    const node::Settings& settings) {
  const auto count = manifest.state_summary.config_count;
  const auto revision = manifest.state_summary.position.revision;
  if (request.restore_archive) {
    return tr_plural(count, "Really restore {} ({} config, revision {}) to {}, and its history to the archive at {}?",
                     "Really restore {} ({} configs, revision {}) to {}, and its history to the archive at {}?",
                     manifest.backup_name(), count, revision, settings.data_dir.string(), settings.database.host);
  }
  return tr_plural(count, "Really restore {} ({} config, revision {}) to {}?",
                   "Really restore {} ({} configs, revision {}) to {}?", manifest.backup_name(), count, revision,
                   settings.data_dir.string());
}

std::string describe_restore_losses(const node::RestoreRequest& request) {
  const auto& changes = request.changes_since_backup;
  const std::size_t configs = changes.changed_config_count();
  if (request.later_changes != ClientState::known || configs == 0) return "";
  return tr_plural(configs, "the restore loses changes to {} config\n", "the restore loses changes to {} configs\n",
                   configs);
}

std::string describe_access_impact(const node::Settings& settings, const node::RestoreRequest& request,
                                   const backup::Manifest& manifest) {
  using Access = node::PostBackupChangeCoverage::Coverage;
  const node::PostBackupChangeCoverage known = node::compute_post_backup_change_coverage(settings, request, manifest);
  if (known.revocation_coverage != Access::all) {
    std::string text;
    if (known.revocation_coverage == Access::until_corruption) {
      text = tr(
          "Access, rules, secrecy and the audit log are kept as they were when the node set its state aside: they are "
          "read from damaged-state. The following applies to later changes.\n");
    }
    if (known.revocation_coverage == Access::until_later_backup) {
      text =
          tr("Access, rules, secrecy and the audit log are kept as of the later backup {}. The following applies to "
             "changes after that.\n",
             request.later_backup ? request.later_backup->name : request.changes_since_backup.later_backup);
    }
    text += format_unknown_changes_warning();
    if (!known.knows_issued_revisions)
      text += tr("If this backup was restored before, revision and release numbers from that time may be reused.\n");
    return text + tr("If any node still has its data, run `config-center backup compare -o json` "
                     "there, and restore all nodes with --since.\n");
  }
  if (request.later_changes == ClientState::none) return {};
  if (!request.discards_new_access) return format_kept_present_notice();
  return format_kept_present_notice() +
         tr("Access that was granted since the backup is discarded. Passwords and rules that were changed since then "
            "stay: check them with config-center audit.\n");
}

// Restores only the archive, and does not change the state. Nodes may run meanwhile.
Result<> restore_archive(Session& session, const RestoreOptions& options, const node::Settings& settings) {
  if (options.with_archive || options.nothing_newer || !options.since.empty())
    return usage_error(
        tr("--only-archive does not restore the state, so --with-archive, --since and --nothing-newer cannot "
           "be used with it"));
  TRY(const backup::StorageFileRef file, find_named_backup(settings, options.file));
  TRY(const std::string key, node::find_backup_encryption_key(settings, file));
  TRY(const backup::Manifest manifest, backup::read_manifest(file, key));
  TRYV(node::check_can_restore_history(settings, manifest, options.replace, SystemClock()));
  if (session.dry_run)
    return session.print_dry_run(
        tr("would restore the history of {} (up to revision {}) to the archive at {}, database {}",
           manifest.backup_name(), manifest.archive->revision, settings.database.host, settings.database.database));
  TRYV(session.confirm(tr("Really restore the history of {} (up to revision {}) to the archive at {}, database {}?",
                          manifest.backup_name(), manifest.archive->revision, settings.database.host,
                          settings.database.database)));
  BackupProgressBar progress(tr("reading"));
  TRY(const auto result,
      node::restore_history(settings, file, options.replace, SystemClock(), progress.make_callback()));
  boost::json::object output = backup_to_json(manifest);
  HistoryOutput history = describe_restored_history(result);
  output["history"] = std::move(history.json);
  return session.print(output, history.text);
}

Result<> restore_node(Session& session, const RestoreOptions& options) {
  TRY(const node::Settings settings, load_settings_to_restore(*options.node, options.file));
  if (options.only_archive) return restore_archive(session, options, settings);
  TRY(node::RestoreRequest request, build_restore_request(options, settings));
  TRY(const std::string key, node::find_backup_encryption_key(settings, request.backup));
  TRY(const backup::Manifest manifest, backup::read_manifest(request.backup, key));
  if (request.later_changes == ClientState::unknown) {
    TRY(request.later_backup, node::find_later_stored_backup(settings, options.file, manifest, SystemClock()));
  }
  if (request.restore_archive)
    TRYV(node::check_can_restore_history(settings, manifest, request.replace_existing, SystemClock()));
  TRYV(node::check_present_not_ignored(settings, request, manifest));
  fmt::print(stderr, "{}{}", describe_restore_losses(request), describe_access_impact(settings, request, manifest));
  if (session.dry_run) return session.print_dry_run(describe_restore(request, manifest, settings));
  if (!session.assume_yes) fmt::print(stderr, "{}", restore_instructions());
  TRYV(session.confirm(format_restore_question(request, manifest, settings)));
  BackupProgressBar progress(tr("restoring"));
  TRY(const node::RestoreResult result,
      node::restore_data_directory(settings, request, SystemClock(), progress.make_callback()));
  if (result.has_dropped_passwords) {
    fmt::print(stderr, "{}\n",
               tr("warning: the passwords were not restored, because they need the security.encryption_key of "
                  "the backup. Restore again with it, or start the node and run: config-center user "
                  "reset-password admin"));
  }
  if (result.has_new_administrator) {
    fmt::print(
        stderr, "{}\n",
        tr("warning: no administrator of the backup is left, so admin is one again, without a password. Start the "
           "node and run: config-center user reset-password admin"));
  }
  boost::json::object output = backup_to_json(result.manifest);
  output["restored_revision"] = result.applied_position.revision;
  output["aside"] = result.old_data_dir.string();
  output["kept"] = adjustments_to_json(result.adjustments);
  HistoryOutput history = describe_history(settings, result);
  output["history"] = std::move(history.json);
  return session.print(output, [&] {
    return format_adjustments(result.adjustments) +
           tr("restored {}; the node will be at revision {}", result.manifest.backup_name(),
              result.applied_position.revision) +
           (result.old_data_dir.empty() ? ""
                                        : tr(". The previous data is in {}: delete it when you no longer need it",
                                             result.old_data_dir.string())) +
           "\n" + history.text;
  });
}

}  // namespace

void add_restore_command(CLI::App& parent, Session& session) {
  auto options = std::make_shared<RestoreOptions>();
  CLI::App* command = add_command(
      parent, "restore", "Restore the data directory of a stopped node, or the archive in PostgreSQL, from a backup");
  add_backup_name_argument(*command, options->file);
  add_node_options(*command, options->node);
  add_setting_option(*command, options->node, "--node-id", "raft.node_id",
                     "raft.node_id of the node; default: from its settings", "NODE");
  add_setting_option(*command, options->node, "--address", "raft.address",
                     "raft.address of the node; default: from its settings", "ADDRESS");
  add_setting_option(*command, options->node, "--peers", "raft.peers",
                     "All nodes of the cluster; default: from the settings", "PEERS");
  command
      ->add_option("--since", options->since,
                   "The output of `backup compare -o json`. It has the current access, rules and audit log, which a "
                   "cluster needs. With it, clients receive only the configs that differ")
      ->type_name("FILE|-");
  command->add_flag("--nothing-newer", options->nothing_newer,
                    "Clients have no data newer than the backup: restore the state unchanged");
  command->add_flag("--discard-new-access", options->discard_new_access,
                    "After an intrusion: also discard the users, keys and roles that were added since the backup");
  command->add_flag("--replace", options->replace,
                    "Replace existing data, keeping a copy; with --with-archive or --only-archive, the old archive is "
                    "kept as a separate schema");
  command->add_flag("--with-archive", options->with_archive,
                    "Also restore the history in the backup to the archive (database.host); use on one node only");
  command->add_flag("--only-archive", options->only_archive,
                    "Restore only the history in PostgreSQL; nodes may be running");
  add_yes_flag(*command, session);
  add_dry_run_flag(*command, session);
  command->footer(format_examples({
      "config-center backup restore latest --config /etc/config-center/config.yaml",
      "config-center backup restore today.ccbackup --data-dir ./data --since since.json --replace",
      "config-center backup restore today.ccbackup --data-dir ./copy --nothing-newer --yes",
      "config-center backup restore today.ccbackup --config /etc/config-center/config.yaml --with-archive",
      "config-center backup restore today.ccbackup --config /etc/config-center/config.yaml --only-archive --replace",
  }));
  set_handler(*command, session, [&session, options] { return restore_node(session, *options); });
}

}  // namespace cc::cli
