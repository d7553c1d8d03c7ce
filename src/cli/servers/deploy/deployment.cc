#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "cli/commands.h"
#include "cli/i18n.h"
#include "cli/option_validators.h"
#include "cli/servers/backup/backup_output.h"
#include "cli/servers/deploy/deployment_output.h"
#include "cli/servers/deploy/installation.h"
#include "cli/servers/deploy/topology_file.h"
#include "cli/table_output.h"
#include "cli/terminal.h"
#include "operations/deploy/steps/stored_backups.h"

namespace cc::cli {
namespace {

using namespace std::chrono_literals;

struct DeploymentOptions {
  std::string file = "topology.yaml";
  std::uint64_t number = 0;
  std::string backup, directory = ".", package_path;
  std::vector<std::string> skipped_sites;
  bool no_undo = false, restore_data = false, from_other_installation = false, discard_new_access = false;
};

Result<> list_deployments(Session& session, const DeploymentOptions& options) {
  TRY(const Installation installation, open_installation(options.file));
  TRY(const auto records, installation.history.list());
  boost::json::array items;
  TextTable table(translate_table_headers({"NUMBER", "OPERATION", "RELEASE", "STARTED", "WHO", "STEPS", "RESULT"}));
  for (const deploy::DeploymentRecord& record : records) {
    items.push_back(deployment_to_json(record));
    table.add_row(make_row(record.run_number, record.operation, record.release_name, record.started_at, record.user,
                           record.step_results.size(), translate_term("result", record.outcome)));
  }
  return session.print_table(items, table, tr("no deployments; to start: config-center deploy plan"));
}

Result<> show_deployment(Session& session, const DeploymentOptions& options) {
  TRY(const Installation installation, open_installation(options.file));
  TRY(const deploy::DeploymentRecord record, installation.history.get(options.number));
  boost::json::object output = deployment_to_json(record);
  boost::json::array steps;
  TextTable table(translate_table_headers({"HOST", "STEP", "STATE", "SECONDS", "MESSAGE"}));
  for (const deploy::StepResult& outcome : record.step_results) {
    const std::string seconds = fmt::format("{:.1f}", std::chrono::duration<double>(outcome.elapsed).count());
    table.add_row({outcome.host, localize_message(outcome.step_name),
                   translate_term("step", std::string(deploy::to_string(outcome.state))), seconds,
                   localize_message(outcome.message)});
    steps.push_back(step_result_to_json(outcome));
  }
  output["steps"] = std::move(steps);
  output["topology"] = installation.history.topology_path(record.run_number).string();
  return session.print(output, [&] {
    return tr("{} {} of {}, by {}, {}: {}\ntopology: {}\n\n{}", record.operation, record.run_number,
              record.release_name, record.user, format_display_time(record.started_at),
              translate_term("result", record.outcome), installation.history.topology_path(record.run_number).string(),
              table.render());
  });
}

Result<> run_deploy_unlock(Session& session, const DeploymentOptions& options) {
  TRY(const Installation installation, open_installation(options.file));
  const auto connection =
      deploy::connect_to_host(installation.topology, deploy::select_lock_host(installation.topology));
  const Deadline deadline = installation.deadline_in(1min);
  TRY(const std::string holder, deploy::read_lock_holder(*connection, deadline));
  if (holder.empty()) return session.print({{"unlocked", false}}, tr("no operation holds the lock\n"));
  TRYV(session.confirm(
      tr("Really remove the lock held by: {}?", localize_message(deploy::describe_lock_holder(holder)))));
  TRYV(deploy::force_unlock(*connection, deadline));
  return session.print({{"unlocked", true}, {"holder", holder}}, [&] {
    return tr("removed the lock held by: {}\n", localize_message(deploy::describe_lock_holder(holder)));
  });
}

// Finds the backup with the data that the release of `target` has left.
Result<deploy::RemoteBackup> find_rollback_backup(const Installation& installation,
                                                  const deploy::DeploymentRecord& target) {
  TRY(const auto records, installation.history.list());
  Result<deploy::RemoteBackup> found =
      fail(Code::not_found, tr("no release other than {} was deployed after {}: there is no backup, and none is needed",
                               target.release_name, target.run_number));
  for (const std::uint64_t run : deploy::rollback_backup_run_numbers(records, target)) {
    found = deploy::find_backup(installation.make_host_context(), run);
    if (found) break;
  }
  return found;
}

Result<std::string> describe_lost_changes(const Installation& installation, const deploy::RemoteBackup& backup) {
  const WaitIndicator waiting(tr("finding the changes since the backup"));
  return deploy::describe_changes_since(installation.make_host_context(), backup);
}

Result<> roll_back_deployment(Session& session, const DeploymentOptions& options) {
  TRY(const Installation current, open_installation(options.file));
  deploy::DeploymentRecord target;
  if (options.number != 0) {
    TRY(target, current.history.get(options.number));
  } else {
    TRY(const deploy::DeploymentRecord latest, current.history.last_successful());
    TRY(target, current.history.last_successful(latest.fingerprint));
  }
  TRY(std::string text, read_file(current.history.topology_path(target.run_number)));
  TRY(Installation previous,
      copy_with_topology(current, current.history.topology_path(target.run_number).string(), std::move(text)));
  TRYV(skip_sites(session, previous, options.skipped_sites));
  DeploymentRequest deployment{.operation_name = fmt::format("rollback to {}", target.run_number),
                               .release_name = target.release_name,
                               .roll_back_on_failure = !options.no_undo};
  const std::string time = format_display_time(target.started_at);
  std::string question =
      tr("Really roll back the settings and the program to deployment {} ({}, {}), and keep the data?",
         target.run_number, target.release_name, time);
  if (options.restore_data) {
    deployment.create_backup = false;  // the current release may be broken; instead, each node keeps its old data
    TRY(const deploy::RemoteBackup backup, find_rollback_backup(current, target));
    deployment.backup_to_restore = deploy::DataRestore{.backup = backup};
    TRY(const std::string lost, describe_lost_changes(current, backup));
    fmt::print(stderr, "{}\n{}", escape_control_chars_if_tty(lost), format_kept_present_notice());
    question =
        tr("Really roll back the settings and the program to deployment {} ({}, {}), and restore the data from backup "
           "{} of {}, which loses the changes listed above and makes the nodes unavailable meanwhile?",
           target.run_number, target.release_name, time, backup.name, backup.host);
  }
  TRYV(session.confirm(question));
  return deploy_installation(session, previous, deployment);
}

Result<> run_deploy_backup(Session& session, const DeploymentOptions& options) {
  TRY(const Installation installation, open_installation(options.file));
  std::error_code error;
  if (!std::filesystem::is_directory(options.directory, error))
    return fail(Code::not_found, tr("{} is not a directory: create it first", options.directory));
  std::optional<deploy::FetchedBackup> fetched;
  {
    const WaitIndicator waiting(tr("creating and verifying a backup"));
    TRY(fetched, deploy::create_and_fetch_backup(installation.make_host_context(), options.directory));
  }
  const std::uint64_t bytes = std::filesystem::file_size(fetched->local_path, error);
  return session.print({{"file", fetched->local_path.string()},
                        {"name", fetched->backup.name},
                        {"host", fetched->backup.host},
                        {"revision", fetched->backup.revision},
                        {"bytes", bytes}},
                       tr("{}: {}, revision {}, created and verified on {}\n", fetched->local_path.string(),
                          format_byte_size(bytes), fetched->backup.revision, fetched->backup.host));
}

// Returns the operator's file with this name, or else downloads the backup from the nodes' hosts into `directory`.
Result<Path> fetch_named_backup(const deploy::HostContext& hosts, const deploy::StoredData& stored,
                                const std::string& name, const Path& directory) {
  std::error_code error;
  if (std::filesystem::is_regular_file(name, error)) return Path(name);
  TRY(const deploy::RemoteBackup backup, deploy::select_stored_backup(stored, name));
  const WaitIndicator waiting(tr("downloading the backup"));
  const Path file = directory / Path(backup.remote_path).filename();
  TRYV(deploy::download_backup(hosts, backup, file));
  return file;
}

// Prepares the restore for nodes that have data, and prints what it would lose.
Result<deploy::DataRestore> prepare_replacing_restore(const Installation& installation,
                                                      const DeploymentOptions& options, const Path& file) {
  deploy::DataRestore restore{.backup = {}};
  if (options.from_other_installation) restore.present = deploy::DataRestore::Present::of_another_installation;
  {
    const WaitIndicator waiting(tr("uploading and verifying the backup"));
    TRY(restore.backup,
        deploy::upload_backup(installation.make_host_context(), file, installation.history.next_run_number()));
  }
  if (!options.from_other_installation) {
    const auto changes = describe_lost_changes(installation, restore.backup);
    if (!changes) {
      return fail(Error(changes.error())
                      .with_advice(tr(
                          "\nto restore it anyway, add --allow-foreign: watching clients receive all configs again")));
    }
    fmt::print(stderr, "{}\n{}", escape_control_chars_if_tty(*changes), format_kept_present_notice());
  } else {
    fmt::print(stderr, "{}{}", format_unknown_changes_warning(),
               tr("All current data will be lost, and users will have the passwords from the backup. Without its "
                  "encryption key they will have none: then run config-center user reset-password admin on a node.\n"));
  }
  return restore;
}

Result<> restore_deployment(Session& session, const DeploymentOptions& options) {
  TRY(const Installation installation, open_installation_skipping_sites(session, options.file, options.skipped_sites));
  if (options.package_path.empty()) TRYV(installation.history.last_successful());
  const deploy::HostContext hosts = installation.make_host_context();
  TRY(const deploy::StoredData stored, deploy::inspect_stored_data(hosts));
  TRY(const TempDirectory download_dir, TempDirectory::create());
  TRY(const Path file, fetch_named_backup(hosts, stored, options.backup, download_dir.path()));
  deploy::DataRestore restore{.backup = {.host = "", .remote_path = "", .name = file.stem().string()},
                              .local_file = file,
                              .present = deploy::DataRestore::Present::in_any_later_backup};
  if (stored.has_cluster) {
    TRY(restore, prepare_replacing_restore(installation, options, file));
    TRYV(
        session.confirm(tr("Really restore backup {} to all nodes of {}, which loses the current data and makes the "
                           "nodes unavailable meanwhile?",
                           restore.backup.name, installation.topology.name)));
  } else {
    fmt::print(stderr, "{}{}",
               tr("Access, rules, secrecy and the audit log are kept as of the latest backup that the nodes find. The "
                  "following applies to changes after that.\n"),
               format_unknown_changes_warning());
    TRYV(session.confirm(tr("No node has data. Really install {} with the data of backup {}?",
                            installation.topology.name, restore.backup.name)));
  }
  restore.discard_new_access = options.discard_new_access;
  return deploy_installation(session, installation,
                             {.operation_name = "restore",
                              .package_path = options.package_path,
                              .roll_back_on_failure = !options.no_undo,
                              .create_backup = stored.has_cluster,
                              .backup_to_restore = std::move(restore)});
}

}  // namespace

void add_deploy_history_commands(CLI::App& parent, Session& session) {
  auto options = std::make_shared<DeploymentOptions>();
  CLI::App* command = add_command(parent, "list", "List the deployments of an installation");
  add_topology_option(*command, options->file);
  command->footer(format_examples({"config-center deploy list", "config-center deploy list -o json"}));
  set_handler(*command, session, [&session, options] { return list_deployments(session, *options); });

  command = add_command(parent, "show", "Show the steps of a deployment");
  command->add_option("number", options->number, "Deployment number")
      ->required()
      ->check(positive_integer())
      ->type_name("NUMBER");
  add_topology_option(*command, options->file);
  command->footer(format_examples({"config-center deploy show 1"}));
  set_handler(*command, session, [&session, options] { return show_deployment(session, *options); });

  command = add_command(parent, "rollback", "Roll back to the topology and binary of an earlier deployment");
  command->add_option("--to", options->number, "Deployment number; default: the one before the last successful one")
      ->check(positive_integer())
      ->type_name("NUMBER");
  command->add_flag("--restore-data", options->restore_data,
                    "Also restore the data from before the next release; shows which changes will be lost");
  command->add_flag("--no-undo", options->no_undo, "Do not undo the steps after a failure");
  add_skip_site_option(*command, options->skipped_sites);
  add_topology_option(*command, options->file);
  add_yes_flag(*command, session);
  command->footer(format_examples({"config-center deploy rollback", "config-center deploy rollback --to 1 --yes",
                                   "config-center deploy rollback --restore-data"}));
  set_handler(*command, session, [&session, options] { return roll_back_deployment(session, *options); });

  command = add_command(parent, "backup", "Create a backup of all data, and download it");
  command
      ->add_option("directory", options->directory,
                   "Target directory; the file name contains time and revision. Default: the current directory")
      ->type_name("DIR");
  add_topology_option(*command, options->file);
  command->footer(
      format_examples({"config-center deploy backup", "config-center deploy backup /backups -t topology.yaml"}));
  set_handler(*command, session, [&session, options] { return run_deploy_backup(session, *options); });

  command = add_command(parent, "restore", "Restore all nodes and the archive from a backup, also after a destroy");
  command->add_option("backup", options->backup, "A backup file, or a backup on the nodes' hosts: its name, or latest")
      ->required()
      ->type_name("FILE|NAME");
  command->add_flag("--allow-foreign", options->from_other_installation,
                    "The nodes have the data of another installation than the backup: all configs are sent again");
  command->add_flag("--discard-new-access", options->discard_new_access,
                    "After an intrusion: also discard the access that was granted since the backup");
  command
      ->add_option("--package", options->package_path,
                   "The .deb or .tar.gz built by script/package; default: the installed release")
      ->check(CLI::ExistingFile)
      ->type_name("FILE");
  command->add_flag("--no-undo", options->no_undo, "Do not undo the steps after a failure");
  add_skip_site_option(*command, options->skipped_sites);
  add_topology_option(*command, options->file);
  add_yes_flag(*command, session);
  command->footer(format_examples({"config-center deploy restore 20261128T031500Z-r1042.ccbackup",
                                   "config-center deploy restore latest",
                                   "config-center deploy restore old.ccbackup --allow-foreign -t new.yaml"}));
  set_handler(*command, session, [&session, options] { return restore_deployment(session, *options); });

  command = add_command(parent, "unlock", "Remove a stale lock left by an interrupted operation");
  add_topology_option(*command, options->file);
  add_yes_flag(*command, session);
  command->footer(format_examples({"config-center deploy unlock", "config-center deploy unlock --yes"}));
  set_handler(*command, session, [&session, options] { return run_deploy_unlock(session, *options); });
}

}  // namespace cc::cli
