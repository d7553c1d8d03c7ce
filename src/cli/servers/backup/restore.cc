#include "server/node/backup/restore.h"

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "cli/commands.h"
#include "cli/servers/backup/backup_output.h"
#include "cli/servers/node/node_settings.h"
#include "cli/session.h"
#include "cli/translated.h"
#include "server/backup/backup.h"
#include "server/node/backup/postgres_history_backup.h"
#include "server/node/backup/scheduled_backups.h"

namespace cc::cli {
namespace {

const SystemClock kClock;

using Seen = state::RestoreOptions::Seen;

struct RestoreOptions {
  std::shared_ptr<NodeOptions> node = std::make_shared<NodeOptions>();
  std::string file, since;
  bool nothing_newer = false, replace = false, with_archive = false, only_archive = false;
};

std::string what_restore_means() {
  return translated(
      "To restore a whole cluster, stop all nodes of raft.peers, restore the same backup with the same options on each "
      "of\n"
      "them, and then start them. If only one node has lost its data, do not restore it: start it without a data "
      "folder,\n"
      "and it copies the data from the other nodes.\n");
}

// Whether the archive contains the history that the backup needs, and what to do if it does not.
struct HistoryOutput {
  boost::json::object json;
  std::string text;
};

std::string note_of(const node::CurrentHistory& now, const backup::Manifest& manifest) {
  const bool included = manifest.history && manifest.history->included();
  const Revision revision = manifest.contents.position.revision;
  const std::string bring =
      included ? translated("; to restore it from the backup: config-center backup restore FILE --only-archive") : "";
  if (!now.error.empty())
    return translated("the archive cannot be used yet: {}", now.error) + (now.has_rows ? "" : bring);
  if (now.revision >= revision) return {};
  return translated(
             "the archive ends at revision {}, and the backup at {}: the nodes write the missing changes that they "
             "still have",
             now.revision, revision) +
         bring;
}

HistoryOutput output_of(const node::RestoredHistory& history) {
  HistoryOutput out{
      .json = {{"where", history.where}, {"revision", history.revision}, {"set_aside", history.set_aside.name}},
      .text = translated("restored the history to the archive at {}, up to revision {}\n", history.where,
                         history.revision)};
  if (const auto& aside = history.set_aside; !aside.name.empty())
    out.text += translated("the previous data is in {}; to delete it: {}\n", aside.name, aside.drop);
  return out;
}

HistoryOutput output_of_history(const node::Settings& settings, const node::Restored& done) {
  if (done.history) return output_of(*done.history);
  const backup::Manifest& manifest = done.manifest;
  if (settings.database.host.empty()) {
    if (!manifest.history) return {};
    const std::string place = place_of(*manifest.history);
    return {.json = {{"where", place}, {"note", "database.host is not set"}},
            .text = translated("the history is in the archive at {}, but database.host is not set\n", place)};
  }
  const auto now = node::current_history(settings, manifest.contents.position.cluster_id, kClock);
  const std::string note = note_of(now, manifest);
  return {.json = {{"where", now.where}, {"revision", now.revision}, {"note", note}},
          .text = note.empty()
                      ? translated("the history is in the archive at {}, up to revision {}\n", now.where, now.revision)
                      : translated("the history is in the archive at {}; {}\n", now.where, note)};
}

Result<node::Restore> restore_of(const RestoreOptions& options, const node::Settings& settings) {
  if (options.nothing_newer && !options.since.empty())
    return wrong_usage(translated("use either --since or --nothing-newer"));
  TRY(backup::File file, node::find_backup(settings, options.file, kClock));
  node::Restore how{.backup = std::move(file),
                    .seen = options.nothing_newer    ? Seen::nothing_newer
                            : !options.since.empty() ? Seen::since
                                                     : Seen::unknown,
                    .replace = options.replace,
                    .with_archive = options.with_archive};
  if (how.seen == Seen::since) {
    TRY(const std::string text, read_file_or_input(options.since));
    auto since = backup::parse_changes_since(text);
    if (!since) return wrong_usage(std::move(since).error());
    how.since = *std::move(since);
  }
  return how;
}

std::string what_it_does(const node::Restore& how, const backup::Manifest& manifest, const node::Settings& settings) {
  std::string out =
      translated_plural(manifest.contents.configs, "restore {} ({} config, revision {}) to {}",
                        "restore {} ({} configs, revision {}) to {}", manifest.name(), manifest.contents.configs,
                        manifest.contents.position.revision, settings.data_dir.string());
  if (how.seen == Seen::since && how.since.configs.size() + how.since.others.size() != 0) {
    const std::size_t configs = how.since.changed_configs(), others = how.since.others.size();
    out +=
        translated(", which loses changes to {} and {}", translated_plural(configs, "{} config", "{} configs", configs),
                   translated_plural(others, "{} other change", "{} other changes", others));
  }
  if (how.with_archive) out += translated(", and its history to the archive at {}", settings.database.host);
  return out;
}

std::string effect_on_access(const node::Settings& settings, const node::Restore& how,
                             const backup::Manifest& manifest) {
  using Access = node::KnownToRestore::Access;
  const node::KnownToRestore known = node::known_to_restore(settings, how, manifest);
  if (known.access != Access::all) {
    std::string text;
    if (known.access == Access::until_damage) {
      text = translated(
          "Access revoked before the node set its state aside stays revoked: it is read from damaged-state. The "
          "following applies to later changes.\n");
    }
    text += unknown_access_warning();
    if (!known.numbers)
      text += translated(
          "If this backup was restored before, revision and release numbers from that time may be reused.\n");
    return text + translated(
                      "If any node still has its data, run `config-center backup compare -o json` "
                      "there, and restore all nodes with --since.\n");
  }
  if (how.seen == Seen::nothing_newer) return {};
  std::string note = changed_teams_warning(how.since) + kept_access_note();
  if (how.seen == Seen::since) return note;
  return note + translated(
                    "They are read from the data folder. If the node was killed, start and stop it "
                    "first: its last changes may be only in its log.\n");
}

// Restores only the archive, and does not change the state. Nodes may run meanwhile.
Result<> restore_archive(Session& session, const RestoreOptions& options, const node::Settings& settings) {
  if (options.with_archive || options.nothing_newer || !options.since.empty())
    return wrong_usage(
        translated("--only-archive does not restore the state, so --with-archive, --since and --nothing-newer cannot "
                   "be used with it"));
  TRY(const backup::File file, node::find_backup(settings, options.file, kClock));
  TRY(const std::string key, node::key_of_backup(settings, file));
  TRY(const backup::Manifest manifest, backup::manifest_of(file, key));
  TRYV(node::check_history_restore(settings, manifest, options.replace, kClock));
  const std::string what =
      translated("restore the history of {} (up to revision {}) to the archive at {}, database {}", manifest.name(),
                 manifest.history->revision, settings.database.host, settings.database.database);
  if (session.dry_run) return session.print_dry_run(what);
  TRYV(session.confirm(what));
  StateProgress progress(translated("reading"));
  TRY(const auto done, node::restore_history(settings, file, options.replace, kClock, progress.teller()));
  boost::json::object output = json_of(manifest);
  HistoryOutput history = output_of(done);
  output["history"] = std::move(history.json);
  return session.print(output, [&] { return history.text; });
}

Result<> restore_node(Session& session, const RestoreOptions& options) {
  TRY(const node::Settings settings, node_settings(*options.node));
  if (options.only_archive) return restore_archive(session, options, settings);
  TRY(const node::Restore how, restore_of(options, settings));
  TRY(const std::string key, node::key_of_backup(settings, how.backup));
  TRY(const backup::Manifest manifest, backup::manifest_of(how.backup, key));
  if (how.with_archive) TRYV(node::check_history_restore(settings, manifest, how.replace, kClock));
  const std::string what = what_it_does(how, manifest, settings);
  fmt::print(stderr, "{}", effect_on_access(settings, how, manifest));
  if (session.dry_run) return session.print_dry_run(what);
  if (!session.yes) fmt::print(stderr, "{}", what_restore_means());
  TRYV(session.confirm(what));
  StateProgress progress(translated("restoring"));
  TRY(const node::Restored done, node::restore_data(settings, how, kClock, progress.teller()));
  if (done.lacks_passwords) {
    fmt::print(stderr, "{}\n",
               translated("warning: the passwords were not restored, because they need the security.encryption_key of "
                          "the backup. Restore again with it, or start the node and run: config-center user "
                          "reset-password admin"));
  }
  boost::json::object output = json_of(done.manifest);
  output["restored_revision"] = done.position.revision;
  output["aside"] = done.aside.string();
  HistoryOutput history = output_of_history(settings, done);
  output["history"] = std::move(history.json);
  return session.print(output, [&] {
    return translated("restored {}; the node will be at revision {}", done.manifest.name(), done.position.revision) +
           (done.aside.empty() ? ""
                               : translated(". The previous data is in {}: delete it when you no longer need it",
                                            done.aside.string())) +
           "\n" + history.text;
  });
}

}  // namespace

void add_restore(CLI::App& group, Session& session) {
  auto options = std::make_shared<RestoreOptions>();
  CLI::App* command = add_command(
      group, "restore", "Restore the data folder of a stopped node, or the archive in PostgreSQL, from a backup");
  command->add_option("file", options->file, "Backup: a file, or a name from `backup list`")
      ->required()
      ->type_name("FILE|NAME");
  add_node_options(*command, options->node);
  add_setting(*command, options->node, "--node-id", "raft.node_id",
              "raft.node_id of the node; default: from its settings", "NODE");
  add_setting(*command, options->node, "--address", "raft.address",
              "raft.address of the node; default: from its settings", "ADDRESS");
  add_setting(*command, options->node, "--peers", "raft.peers", "All nodes of the cluster; default: from the settings",
              "PEERS");
  command
      ->add_option("--since", options->since,
                   "Changes since the backup, from `backup compare -o json`: clients receive only the configs that "
                   "differ, and revoked access stays revoked. Without this option they receive all configs again")
      ->type_name("FILE|-");
  command->add_flag("--nothing-newer", options->nothing_newer,
                    "Clients have no data newer than the backup: restore the state unchanged");
  command->add_flag("--replace", options->replace,
                    "Replace existing data, keeping a copy; with --with-archive or --only-archive, the old archive is "
                    "kept as a separate schema");
  command->add_flag("--with-archive", options->with_archive,
                    "Also restore the history in the backup to the archive (database.host); use on one node only");
  command->add_flag("--only-archive", options->only_archive,
                    "Restore only the history in PostgreSQL; nodes may be running");
  add_yes(*command, session);
  add_dry_run(*command, session);
  command->footer(examples({
      "config-center backup restore today.ccbackup --config /etc/config-center/config.yaml",
      "config-center backup restore today.ccbackup --data-dir ./data --since since.json --replace",
      "config-center backup restore today.ccbackup --data-dir ./copy --nothing-newer --yes",
      "config-center backup restore today.ccbackup --config /etc/config-center/config.yaml --with-archive",
      "config-center backup restore today.ccbackup --config /etc/config-center/config.yaml --only-archive --replace",
  }));
  on_run(*command, session, [&session, options] { return restore_node(session, *options); });
}

}  // namespace cc::cli
