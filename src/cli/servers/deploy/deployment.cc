#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "cli/commands.h"
#include "cli/option_checks.h"
#include "cli/servers/backup/backup_output.h"
#include "cli/servers/deploy/deployment_output.h"
#include "cli/servers/deploy/installation.h"
#include "cli/servers/deploy/topology_file.h"
#include "cli/table_output.h"
#include "cli/terminal.h"
#include "cli/translated.h"

namespace cc::cli {
namespace {

using namespace std::chrono_literals;

struct DeploymentOptions {
  std::string file = "topology.yaml";
  std::uint64_t number = 0;
  std::string backup, folder = ".";
  bool no_undo = false, restore_data = false, from_other_installation = false;
};

Result<> list_deployments(Session& session, const DeploymentOptions& options) {
  TRY(const Installation installation, open_installation(options.file));
  TRY(const auto records, installation.records.all());
  boost::json::array items;
  Table table(columns({"NUMBER", "OPERATION", "RELEASE", "STARTED", "WHO", "STEPS", "RESULT"}));
  for (const deploy::Record& record : records) {
    items.push_back(json_of(record));
    table.add(cells(record.number, record.operation, record.release, record.began, record.who, record.outcomes.size(),
                    translated_word("result", record.result)));
  }
  return session.print_table(items, table, translated("no deployments; to start: config-center deploy plan"));
}

Result<> show_deployment(Session& session, const DeploymentOptions& options) {
  TRY(const Installation installation, open_installation(options.file));
  TRY(const deploy::Record record, installation.records.find(options.number));
  boost::json::object output = json_of(record);
  boost::json::array steps;
  Table table(columns({"HOST", "STEP", "STATE", "SECONDS", "MESSAGE"}));
  for (const deploy::Outcome& each : record.outcomes) {
    const std::string seconds = fmt::format("{:.1f}", std::chrono::duration<double>(each.took).count());
    table.add({each.host, translated_phrase(each.step),
               translated_word("step", std::string(deploy::to_string(each.state))), seconds,
               translated_phrase(each.message)});
    steps.push_back(json_of(each));
  }
  output["steps"] = std::move(steps);
  output["topology"] = installation.records.topology_of(record.number).string();
  return session.print(output, [&] {
    return translated("{} {} of {}, by {}, {}: {}\ntopology: {}\n\n{}", record.operation, record.number, record.release,
                      record.who, time_text(record.began), translated_word("result", record.result),
                      installation.records.topology_of(record.number).string(), table.to_text());
  });
}

Result<> unlock(Session& session, const DeploymentOptions& options) {
  TRY(const Installation installation, open_installation(options.file));
  const auto connection = deploy::connect(installation.topology, deploy::host_of_lock(installation.topology));
  const Deadline until(installation.clock, installation.clock.now() + 1min);
  TRY(const std::string who, deploy::holder(*connection, until));
  if (who.empty())
    return session.print({{"unlocked", false}}, [] { return translated("no operation holds the lock\n"); });
  TRYV(session.confirm(translated("remove the lock held by: {}", translated_phrase(deploy::holder_phrase(who)))));
  TRYV(deploy::break_lock(*connection, until));
  return session.print({{"unlocked", true}, {"holder", who}}, [&] {
    return translated("removed the lock held by: {}\n", translated_phrase(deploy::holder_phrase(who)));
  });
}

// Finds the backup with the data that the release of `target` has left.
Result<deploy::KeptBackup> backup_after(const Installation& installation, const deploy::Record& target) {
  TRY(const auto records, installation.records.all());
  Result<deploy::KeptBackup> found =
      fail(Code::not_found,
           translated("no release other than {} was deployed after {}: there is no backup, and none is needed",
                      target.release, target.number));
  for (const std::uint64_t run : deploy::backups_for_rollback(records, target)) {
    found = deploy::find_backup(installation.hosts(), run);
    if (found) break;
  }
  return found;
}

Result<std::string> what_is_lost(const Installation& installation, const deploy::KeptBackup& backup) {
  const Waiting waiting(translated("finding the changes since the backup"));
  return deploy::changed_since(installation.hosts(), backup);
}

Result<> roll_back_deployment(Session& session, const DeploymentOptions& options) {
  TRY(const Installation now, open_installation(options.file));
  deploy::Record target;
  if (options.number != 0) {
    TRY(target, now.records.find(options.number));
  } else {
    TRY(const deploy::Record newest, now.records.last_good());
    TRY(target, now.records.last_good(newest.state));
  }
  TRY(std::string text, read_file(now.records.topology_of(target.number)));
  TRY(Installation then, with_text(now, now.records.topology_of(target.number).string(), std::move(text)));
  TRYV(leave_out_sites(session, then));
  Deployment deployment{
      .name = fmt::format("rollback to {}", target.number), .release = target.release, .undo = !options.no_undo};
  std::string data = translated("the data stays unchanged");
  if (options.restore_data) {
    deployment.backup = false;  // the current release may be broken; instead, each node keeps its old data
    TRY(deployment.data, backup_after(now, target));
    TRY(const std::string lost, what_is_lost(now, *deployment.data));
    fmt::print(stderr, "{}\n{}", for_output(lost), kept_access_note());
    data = translated(
        "the data is restored from backup {} of {}; the changes listed above are lost; the nodes are unavailable "
        "during the restore",
        deployment.data->name, deployment.data->host);
  }
  TRYV(session.confirm(translated("roll back to deployment {} ({}, {}): settings and program are restored, {}",
                                  target.number, target.release, time_text(target.began), data)));
  return deploy_installation(session, then, deployment);
}

Result<> back_up(Session& session, const DeploymentOptions& options) {
  TRY(const Installation installation, open_installation(options.file));
  std::error_code error;
  if (!std::filesystem::is_directory(options.folder, error))
    return fail(Code::not_found, translated("{} is not a folder: create it first", options.folder));
  std::optional<deploy::FetchedBackup> taken;
  {
    const Waiting waiting(translated("creating and verifying a backup"));
    TRY(taken, deploy::create_and_fetch_backup(installation.hosts(), options.folder));
  }
  const std::uint64_t bytes = std::filesystem::file_size(taken->file, error);
  return session.print({{"file", taken->file.string()},
                        {"name", taken->backup.name},
                        {"host", taken->backup.host},
                        {"revision", taken->backup.revision},
                        {"bytes", bytes}},
                       [&] {
                         return translated("{}: {}, revision {}, created and verified on {}\n", taken->file.string(),
                                           format_size(bytes), taken->backup.revision, taken->backup.host);
                       });
}

Result<> restore_deployment(Session& session, const DeploymentOptions& options) {
  TRY(const Installation installation, open_reachable_installation(session, options.file));
  TRY(const deploy::Record last, installation.records.last_good());
  const deploy::Hosts hosts = installation.hosts();
  Deployment deployment{.name = "restore", .release = last.release, .undo = !options.no_undo};
  {
    const Waiting waiting(translated("uploading and verifying the backup"));
    TRY(deployment.data, deploy::upload_backup(hosts, options.backup, installation.records.next_number()));
  }
  deployment.data->from_other_installation = options.from_other_installation;
  std::string lost = translated(
      "all current data is lost, and users have the passwords from the backup. Without its encryption key they have "
      "none: then run config-center user reset-password admin on a node");
  if (!options.from_other_installation) {
    const auto changes = what_is_lost(installation, *deployment.data);
    if (!changes) {
      return fail(Error(changes.error())
                      .with_advice(translated(
                          "\nto restore it anyway, add --of-another: watching clients receive all configs again")));
    }
    fmt::print(stderr, "{}\n{}", for_output(*changes), kept_access_note());
    lost = translated("the changes listed above are lost");
  } else {
    fmt::print(stderr, "{}", unknown_access_warning());
  }
  TRYV(session.confirm(
      translated("restore backup {} to all nodes of {}: {}; the nodes are unavailable during the restore",
                 deployment.data->name, installation.topology.name, lost)));
  return deploy_installation(session, installation, deployment);
}

}  // namespace

void add_deployments(CLI::App& group, Session& session) {
  auto options = std::make_shared<DeploymentOptions>();
  CLI::App* command = add_command(group, "list", "List the deployments of an installation");
  add_topology_option(*command, options->file);
  command->footer(examples({"config-center deploy list", "config-center deploy list -o json"}));
  on_run(*command, session, [&session, options] { return list_deployments(session, *options); });

  command = add_command(group, "show", "Show the steps of a deployment");
  command->add_option("number", options->number, "Deployment number")
      ->required()
      ->check(positive())
      ->type_name("NUMBER");
  add_topology_option(*command, options->file);
  command->footer(examples({"config-center deploy show 1"}));
  on_run(*command, session, [&session, options] { return show_deployment(session, *options); });

  command = add_command(group, "rollback", "Roll back to the topology and binary of an earlier deployment");
  command->add_option("--to", options->number, "Deployment number; default: the one before the last successful one")
      ->check(positive())
      ->type_name("NUMBER");
  command->add_flag("--restore-data", options->restore_data,
                    "Also restore the data from before the next release; shows which changes will be lost");
  command->add_flag("--no-undo", options->no_undo, "Do not undo the steps after a failure");
  add_topology_option(*command, options->file);
  add_yes(*command, session);
  command->footer(examples({"config-center deploy rollback", "config-center deploy rollback --to 1 --yes",
                            "config-center deploy rollback --restore-data"}));
  on_run(*command, session, [&session, options] { return roll_back_deployment(session, *options); });

  command = add_command(group, "backup", "Create a backup of all data, and download it");
  command
      ->add_option("folder", options->folder,
                   "Target folder; the file name contains time and revision. Default: the current folder")
      ->type_name("DIR");
  add_topology_option(*command, options->file);
  command->footer(examples({"config-center deploy backup", "config-center deploy backup /backups -t topology.yaml"}));
  on_run(*command, session, [&session, options] { return back_up(session, *options); });

  command = add_command(group, "restore", "Restore all nodes from a backup; if it fails, none are changed");
  command
      ->add_option("file", options->backup, "Backup file, either unencrypted or encrypted with this installation's key")
      ->required()
      ->check(CLI::ExistingFile)
      ->type_name("FILE");
  command->add_flag(
      "--of-another", options->from_other_installation,
      "The backup is from another installation, or from this one before it was recreated: all configs are sent again");
  command->add_flag("--no-undo", options->no_undo, "Do not undo the steps after a failure");
  add_topology_option(*command, options->file);
  add_yes(*command, session);
  command->footer(examples({"config-center deploy restore 20261128T031500Z-r1042.ccbackup",
                            "config-center deploy restore old.ccbackup --of-another -t new.yaml"}));
  on_run(*command, session, [&session, options] { return restore_deployment(session, *options); });

  command = add_command(group, "unlock", "Remove a stale lock left by an interrupted operation");
  add_topology_option(*command, options->file);
  add_yes(*command, session);
  command->footer(examples({"config-center deploy unlock", "config-center deploy unlock --yes"}));
  on_run(*command, session, [&session, options] { return unlock(session, *options); });
}

}  // namespace cc::cli
