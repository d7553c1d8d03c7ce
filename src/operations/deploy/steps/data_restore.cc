#include "operations/deploy/steps/data_restore.h"

#include <algorithm>
#include <optional>

#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/crypto/crypto.h"
#include "base/error_json.h"
#include "base/errors.h"
#include "base/text/text.h"
#include "operations/deploy/files/node_service.h"
#include "operations/deploy/scripts/errors.h"
#include "operations/deploy/steps/errors.h"
#include "operations/deploy/steps/shell_script.h"
#include "operations/deploy/steps/systemd_services.h"
#include "server/backup/errors.h"

namespace cc::deploy {
namespace {

namespace json = boost::json;
using namespace std::chrono_literals;

constexpr auto kBackupTimeout = 30min;  // for the largest states

std::string backups_directory(const Topology& topology) {
  return topology.app.data_dir + "/before-deployments";
}
std::string backup_file(const Topology& topology, std::uint64_t run) {
  return fmt::format("{}/{}.ccbackup", backups_directory(topology), run);
}

std::string uploaded_file(const Topology& topology, std::uint64_t run) {
  return fmt::format("/var/tmp/config-center-{}-{}", topology.name, run);
}

// `file`: the backup on the host.
ShellVariables backup_variables(const Topology& topology, const std::string& file) {
  return node_shell_variables() + ShellVariables{{"directory", backups_directory(topology)}, {"file", file}};
}

std::optional<std::uint64_t> find_revision(const json::object& output) {
  const json::value* value = output.if_contains("revision");
  boost::system::error_code error;
  if (value == nullptr) return std::nullopt;
  const auto number = value->to_number<std::uint64_t>(error);
  return error ? std::nullopt : std::optional(number);
}

// Parses the output of `backup show` or `backup verify`. nullopt if it is invalid.
std::optional<RemoteBackup> parse_backup_info(std::string_view output, const std::string& host,
                                              const std::string& file) {
  const json::object info = parse_json_object_or_empty(output);
  const auto revision = find_revision(info);
  const json::value* name = info.if_contains("name");
  if (!revision || name == nullptr || !name->is_string()) return std::nullopt;
  return RemoteBackup{
      .host = host, .remote_path = file, .name = std::string(name->get_string()), .revision = *revision};
}

void append_host_error(Error& error, const std::string& host, const MessageArg& cause) {
  error =
      std::move(error).with_advice(errors::OnIndentedLine{.text = errors::ErrorOfHost{.host = host, .cause = cause}});
}

}  // namespace

Result<> download_backup(const HostContext& hosts, const RemoteBackup& backup, const Path& file) {
  std::error_code error;
  if (std::filesystem::exists(file, error)) return fail(errors::BackupFileExists{.file = file.string()});
  const Path temp_path = file.string() + ".unfinished";
  const auto connection = hosts.connect(hosts.topology.host(backup.host));
  auto result = connection->download(backup.remote_path, temp_path, hosts.deadline_after(kBackupTimeout));
  if (result) result = move_file(temp_path, file);
  if (!result) std::filesystem::remove(temp_path, error);
  return result;
}

Stage make_backup_stage(const Topology& topology, const DeploymentRun& run,
                        const std::vector<std::uint64_t>& retained_run_numbers) {
  Stage stage{.name = "backup"};
  const ShellVariables variables =
      backup_variables(topology, backup_file(topology, run.number)) +
      ShellVariables{{"retained_runs", fmt::to_string(fmt::join(retained_run_numbers, " "))}};
  for (const std::string& host : topology.app.hosts) {
    stage.steps.push_back({.host = host,
                           .name = errors::StepMakeBackup{},
                           .check_script = make_host_script("backups", "check_backup_before_run", variables),
                           .apply_script = make_host_script("backups", "back_up_before_run", variables),
                           .timeout = kBackupTimeout});
  }
  return stage;
}

Stage make_downgrade_check_stage(const Topology& topology, const ProgramRelease& target_release,
                                 const DeploymentRun& run) {
  Stage stage{.name = "downgrade"};
  const ShellVariables variables =
      backup_variables(topology, backup_file(topology, run.number)) +
      ShellVariables{{"current_link", std::string(kCurrentReleaseLink)},
                     {"version", target_release.version},
                     {"target_binary", target_release.install_dir() + "/bin/config-center"},
                     {"marker", run.state_dir() + "/downgrade-checked"},
                     {"phrase", std::string(errors::WillBeChecked::kReason)}};
  for (const std::string& host : topology.app.hosts) {
    stage.steps.push_back({.host = host,
                           .name = errors::StepDataCompatibility{.version = target_release.version},
                           .check_script = make_host_script("backups", "check_downgrade", variables),
                           .apply_script = make_host_script("backups", "try_downgrade", variables),
                           .timeout = kBackupTimeout});
  }
  return stage;
}

Result<RemoteBackup> find_backup(const HostContext& hosts, std::uint64_t run_number) {
  std::optional<RemoteBackup> best;
  Error error = errors::DeploymentBackupNotFound{.number = run_number};
  for (const std::string& host : hosts.topology.app.hosts) {
    const std::string script = make_host_script(
        "backups", "show_backup", backup_variables(hosts.topology, backup_file(hosts.topology, run_number)));
    const auto result = hosts.run_as_root(host, script, kBackupTimeout);
    if (!result || !result->succeeded()) {
      const std::string_view output = result ? trim(result->stderr_text) : "";
      append_host_error(error, host,
                        result ? MessageArg(output.substr(0, output.find('\n'))) : MessageArg(result.error()));
      continue;
    }
    auto found = parse_backup_info(result->stdout_text, host, backup_file(hosts.topology, run_number));
    if (found && (!best || best->revision < found->revision)) best = std::move(found);
  }
  if (best) return *std::move(best);
  return fail(std::move(error));
}

Result<RemoteBackup> upload_backup(const HostContext& hosts, const Path& file, std::uint64_t run_number) {
  const std::string& host = hosts.topology.app.hosts.front();
  const auto connection = hosts.connect(hosts.topology.host(host));
  const Deadline deadline = hosts.deadline_after(kBackupTimeout);
  const std::string uploaded = uploaded_file(hosts.topology, run_number);
  const std::string remote_path = fmt::format("{}/given-{}.ccbackup", backups_directory(hosts.topology), run_number);
  TRYV(connection->upload(file, uploaded, deadline));
  const ShellVariables variables =
      backup_variables(hosts.topology, remote_path) + ShellVariables{{"upload_file", uploaded}};
  TRY(const ProcessResult result,
      connection->run(wrap_as_root(make_host_script("backups", "receive_and_verify_backup", variables)), deadline));
  if (!result.succeeded())
    return fail(errors::BackupRefusedByHost{
        .file = file.string(), .host = host, .output = script_output_to_message(result.stderr_text)});
  if (auto found = parse_backup_info(result.stdout_text, host, remote_path)) return *std::move(found);
  return fail(errors::UnexpectedBackupOutput{.host = host, .output = result.stdout_text});
}

Result<FetchedBackup> create_and_fetch_backup(const HostContext& hosts, const Path& directory) {
  std::vector<std::string> nodes = hosts.topology.app.hosts;
  const auto leader = std::ranges::find_if(nodes, [&](const std::string& host) {
    const auto result = hosts.run_as_root(host, leader_check_script(hosts.topology.app), kBackupTimeout);
    return result && result->succeeded();
  });
  if (leader != nodes.end()) std::iter_swap(nodes.begin(), leader);
  Error error = errors::NoNodeMadeBackup{};
  for (const std::string& host : nodes) {
    const std::string remote_path = fmt::format("{}/taken-{}.ccbackup", backups_directory(hosts.topology), random_id());
    // Up to version 2.0, the nodes' default left the archive out.
    auto settings = configured_node_settings(hosts.topology.app, host);
    const ShellVariables variables =
        backup_variables(hosts.topology, remote_path) +
        ShellVariables{{"archive", settings.try_emplace("backup.archive", "included").first->second}};
    const auto result =
        hosts.run_as_root(host, make_host_script("backups", "create_backup", variables), kBackupTimeout);
    if (!result || !result->succeeded()) {
      append_host_error(error, host,
                        result ? script_output_to_message(result->stderr_text) : MessageArg(result.error()));
      continue;
    }
    auto backup = parse_backup_info(result->stdout_text, host, remote_path);
    if (!backup) {
      append_host_error(error, host, errors::UnexpectedNodeOutput{.output = result->stdout_text});
      continue;
    }
    const Path file = directory / (backup->name + ".ccbackup");
    const auto fetched = download_backup(hosts, *backup, file);
    const auto removed =
        hosts.run_as_root(host, make_host_script("backups", "delete_backup", variables), kBackupTimeout);
    TRYV(fetched);
    TRYV(removed);
    return FetchedBackup{.backup = *std::move(backup), .local_path = file};
  }
  return fail(std::move(error));
}

Result<std::string> describe_changes_since(const HostContext& hosts, const RemoteBackup& backup) {
  const std::string script =
      make_host_script("backups", "show_changes", backup_variables(hosts.topology, backup.remote_path));
  TRY(const ProcessResult result, hosts.run_as_root(backup.host, script, kBackupTimeout));
  if (result.succeeded()) return result.stdout_text;
  return fail(errors::ScriptFailedOnHost{.host = backup.host, .output = script_output_to_message(result.stderr_text)});
}

RestoreStages make_restore_stages(const Topology& topology, const DataRestore& request,
                                  const ProgramRelease& target_release, const DeploymentRun& run,
                                  const Path& work_dir) {
  RestoreStages out;
  const RemoteBackup& backup = request.backup;
  const Path fetched = request.local_file.empty() ? work_dir / "backup.ccbackup" : request.local_file;
  const Path since = work_dir / "since.json";
  const bool has_archive = topology.database || has_external_database(topology);
  const std::string uploaded = uploaded_file(topology, run.number);
  const std::string remote_path = fmt::format("{}/restore-{}.ccbackup", backups_directory(topology), run.number);
  const std::string remote_changes_path = fmt::format("{}/restore-{}.json", backups_directory(topology), run.number);
  const std::string changes = run.state_dir() + "/since.json";
  const bool compares = request.present != DataRestore::Present::of_another_installation;
  const bool has_data = request.present == DataRestore::Present::on_nodes;
  const ShellVariables variables =
      backup_variables(topology, remote_path) +
      ShellVariables{{"run_dir", run.state_dir()},
                     {"upload_file", uploaded},
                     {"changes", changes},
                     {"since_file", compares ? remote_changes_path : ""},
                     {"access_option", request.discard_new_access ? "--discard-new-access" : ""},
                     {"target_binary", target_release.install_dir() + "/bin/config-center"},
                     {"members", format_voters(topology)},
                     {"data_dir", topology.app.data_dir}};
  const ShellVariables download{{"marker", run.state_dir() + "/fetched"},
                                {"phrase", std::string(errors::WillBeDownloaded::kReason)}};

  if (request.local_file.empty()) {
    out.before_configure.push_back(
        {.name = "download the backup",
         .steps = {{.host = backup.host,
                    .name = errors::StepCopyBackup{.backup = backup.name},
                    .check_script = make_host_script("common", "check_marker", download),
                    .apply_script = make_host_script("common", "set_marker", download),
                    .download = FileDownload{.remote_path = backup.remote_path, .local_path = fetched},
                    .timeout = kBackupTimeout}}});
  }
  Stage upload{.name = "upload the backup to all nodes"}, stop{.name = "stop"},
      compare{.name = "find the changes that will be lost"};
  Stage restore{.name = std::string(kRestoreStageName)};
  for (const std::string& host : topology.app.hosts) {
    upload.steps.push_back({.host = host,
                            .name = errors::StepCopyBackup{.backup = backup.name},
                            .check_script = make_host_script("backups", "check_received", variables),
                            .apply_script = make_host_script("backups", "receive_backup", variables),
                            .undo_script = make_host_script("backups", "delete_backup", variables),
                            .upload = FileUpload{.local_path = fetched, .remote_path = uploaded},
                            .timeout = kBackupTimeout});
    stop.steps.push_back(make_stop_step(
        {.component = "app", .host = host, .unit_name = std::string(kNodeUnitName), .readiness_script = ""}));
    compare.steps.push_back(
        {.host = host,
         .name = errors::StepChangesSinceBackup{},
         .check_script = make_host_script("backups", "check_changes_recorded", variables),
         .apply_script = make_host_script("backups", has_data ? "record_changes" : "record_any_changes", variables),
         .undo_script = make_host_script("backups", "delete_recorded_changes", variables),
         .download = FileDownload{.remote_path = changes, .local_path = work_dir / ("since-" + host + ".json")},
         .timeout = kBackupTimeout});
    const bool restores_archive = has_archive && host == topology.app.hosts.front();
    restore.steps.push_back(
        {.host = host,
         .name = errors::StepRestoreBackup{.backup = backup.name},
         .check_script = make_host_script("backups", "check_restored", variables),
         .apply_script = make_host_script("backups", "restore_data", variables) +
                         (restores_archive ? "" : make_host_script("backups", "delete_backup", variables)),
         .undo_script = make_host_script("backups", "undo_restore", variables),
         .upload = compares ? std::optional(FileUpload{.local_path = since, .remote_path = uploaded}) : std::nullopt,
         .timeout = kBackupTimeout});
  }
  // All nodes restore the same backup. The report of the node with the highest revision is used, because that node has
  // all acknowledged changes.
  compare.on_complete = [work_dir, since, has_data, hosts = topology.app.hosts]() -> Result<> {
    std::optional<std::string> best;
    std::uint64_t highest = 0;
    for (const std::string& host : hosts) {
      TRY(std::string output, read_file(work_dir / ("since-" + host + ".json")));
      const auto revision = find_revision(parse_json_object_or_empty(output));
      if (!revision || (best && *revision <= highest)) continue;
      best = std::move(output);
      highest = *revision;
    }
    if (!best && has_data) return fail(errors::ChangesSinceBackupUnknown{});
    return write_file(since, best.value_or(""), 0600);
  };
  // A host without data may not have the node's user before it is installed.
  (request.local_file.empty() ? out.before_configure : out.after_configure).push_back(std::move(upload));
  out.before_configure.push_back(std::move(stop));
  if (compares) out.after_configure.push_back(std::move(compare));
  out.after_configure.push_back(std::move(restore));
  // It has no undo, so it comes after all nodes have their data.
  if (has_archive) {
    out.after_configure.push_back(
        {.name = "restore the archive",
         .steps = {{.host = topology.app.hosts.front(),
                    .name = errors::StepRestoreArchive{.backup = backup.name},
                    .check_script = make_host_script("backups", "check_archive_restored", variables),
                    .apply_script = make_host_script("backups", "restore_archive", variables),
                    .timeout = kBackupTimeout}}});
  }
  return out;
}

Stage make_observer_reset_stage(const Topology& topology, const Site& site, std::uint64_t restore_run_number,
                                const DeploymentRun& run) {
  Stage stage{.name = "data of " + site.name};
  const ShellVariables variables{{"state_dir", std::string(kDeployStateDir)},
                                 {"run_dir", run.state_dir()},
                                 {"restore_run", std::to_string(restore_run_number)},
                                 {"unit", std::string(kNodeUnitName)},
                                 {"data_dir", topology.app.data_dir}};
  for (const std::string& host : site.observers) {
    stage.steps.push_back({.host = host,
                           .name = errors::StepRestoredData{},
                           .check_script = make_host_script("observer_data", "check_observer_data", variables),
                           .apply_script = make_host_script("observer_data", "stash_observer_data", variables),
                           .undo_script = make_host_script("observer_data", "restore_observer_data", variables),
                           .post_undo_script = make_host_script("observer_data", "start_with_restored_data", variables),
                           .timeout = kBackupTimeout});
  }
  return stage;
}

}  // namespace cc::deploy
