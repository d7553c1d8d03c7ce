#include "operations/deploy/steps/data_restore.h"

#include <algorithm>
#include <optional>

#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/crypto/crypto.h"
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

constexpr auto kStateTimeout = 30min;  // for the largest states

std::string backups_folder(const Topology& topology) {
  return topology.app.data_dir + "/before-deployments";
}
std::string backup_file(const Topology& topology, std::uint64_t run) {
  return fmt::format("{}/{}.ccbackup", backups_folder(topology), run);
}

std::string uploaded_file(const Topology& topology, std::uint64_t run) {
  return fmt::format("/var/tmp/config-center-{}-{}", topology.name, run);
}

// `file`: the backup on the host.
ShellVariables backup_variables(const Topology& topology, const std::string& file) {
  return node_variables() + ShellVariables{{"folder", backups_folder(topology)}, {"file", file}};
}

Result<ProcessResult> ask(const Hosts& hosts, const std::string& host, const std::string& script) {
  return hosts.connect(hosts.topology.host(host))
      ->run(as_root(script), {hosts.clock, hosts.clock.now() + kStateTimeout});
}

// Parses the output of a node's command with -o json. Empty if it is not an object.
json::object object_of(std::string_view text) {
  boost::system::error_code error;
  const json::value all = json::parse(text, error);
  return error || !all.is_object() ? json::object() : all.get_object();
}
std::optional<std::uint64_t> revision_in(const json::object& said) {
  const json::value* value = said.if_contains("revision");
  boost::system::error_code error;
  if (value == nullptr) return std::nullopt;
  const auto number = value->to_number<std::uint64_t>(error);
  return error ? std::nullopt : std::optional(number);
}

// Parses the output of `backup show` or `backup verify`. nullopt if it is invalid.
std::optional<KeptBackup> kept_backup(std::string_view said, const std::string& host, const std::string& file) {
  const json::object shown = object_of(said);
  const auto revision = revision_in(shown);
  const json::value* name = shown.if_contains("name");
  if (!revision || name == nullptr || !name->is_string()) return std::nullopt;
  return KeptBackup{.host = host, .file = file, .name = std::string(name->get_string()), .revision = *revision};
}

// Downloads to a new file, which appears only when it is complete.
Result<> fetch_new(const Hosts& hosts, const KeptBackup& backup, const Path& file) {
  std::error_code error;
  if (std::filesystem::exists(file, error)) return fail(errors::BackupFileExists{.file = file.string()});
  const Path beside = file.string() + ".unfinished";
  const auto connection = hosts.connect(hosts.topology.host(backup.host));
  auto got = connection->get(backup.file, beside, {hosts.clock, hosts.clock.now() + kStateTimeout});
  if (got) got = move_file(beside, file);
  if (!got) std::filesystem::remove(beside, error);
  return got;
}

void add_error(Error& error, const std::string& host, const ErrorValue& cause) {
  error =
      std::move(error).with_advice(errors::OnIndentedLine{.text = errors::ErrorOfHost{.host = host, .cause = cause}});
}

}  // namespace

Stage backup_stage(const Topology& topology, const Run& run, const std::vector<std::uint64_t>& needed) {
  Stage stage{.name = "backup"};
  const ShellVariables variables = backup_variables(topology, backup_file(topology, run.number)) +
                                   ShellVariables{{"needed", fmt::to_string(fmt::join(needed, " "))}};
  for (const std::string& host : topology.app.hosts) {
    stage.steps.push_back({.host = host,
                           .name = errors::StepMakeBackup{},
                           .check = host_script("backups", "check_backup_before_run", variables),
                           .action = host_script("backups", "back_up_before_run", variables),
                           .undo = "",
                           .timeout = kStateTimeout});
  }
  return stage;
}

Stage downgrade_stage(const Topology& topology, const Release& target, const Run& run) {
  Stage stage{.name = "downgrade"};
  const ShellVariables variables = backup_variables(topology, backup_file(topology, run.number)) +
                                   ShellVariables{{"current", std::string(kCurrentRelease)},
                                                  {"version", target.version},
                                                  {"target_binary", target.folder() + "/bin/config-center"},
                                                  {"marker", run.kept() + "/downgrade-checked"},
                                                  {"phrase", std::string(errors::WillBeChecked::kReason)}};
  for (const std::string& host : topology.app.hosts) {
    stage.steps.push_back({.host = host,
                           .name = errors::StepDataCompatibility{.version = target.version},
                           .check = host_script("backups", "check_downgrade", variables),
                           .action = host_script("backups", "try_downgrade", variables),
                           .undo = "",
                           .timeout = kStateTimeout});
  }
  return stage;
}

Result<KeptBackup> find_backup(const Hosts& hosts, std::uint64_t run) {
  std::optional<KeptBackup> best;
  Error none = errors::DeploymentBackupNotFound{.number = run};
  for (const std::string& host : hosts.topology.app.hosts) {
    const std::string script =
        host_script("backups", "show_backup", backup_variables(hosts.topology, backup_file(hosts.topology, run)));
    const auto result = ask(hosts, host, script);
    if (!result || !result->good()) {
      const std::string_view said = result ? trim(result->errors) : "";
      add_error(none, host, result ? ErrorValue(said.substr(0, said.find('\n'))) : ErrorValue(result.error()));
      continue;
    }
    auto found = kept_backup(result->output, host, backup_file(hosts.topology, run));
    if (found && (!best || best->revision < found->revision)) best = std::move(found);
  }
  if (best) return *std::move(best);
  return fail(std::move(none));
}

Result<KeptBackup> upload_backup(const Hosts& hosts, const Path& file, std::uint64_t run) {
  const std::string& host = hosts.topology.app.hosts.front();
  const auto connection = hosts.connect(hosts.topology.host(host));
  const Deadline until(hosts.clock, hosts.clock.now() + kStateTimeout);
  const std::string uploaded = uploaded_file(hosts.topology, run);
  const std::string there = fmt::format("{}/given-{}.ccbackup", backups_folder(hosts.topology), run);
  TRYV(connection->put(file, uploaded, until));
  const ShellVariables variables = backup_variables(hosts.topology, there) + ShellVariables{{"uploaded", uploaded}};
  TRY(const ProcessResult result,
      connection->run(as_root(host_script("backups", "receive_and_verify_backup", variables)), until));
  if (!result.good())
    return fail(
        errors::BackupRefusedByHost{.file = file.string(), .host = host, .output = message_of_script(result.errors)});
  if (auto found = kept_backup(result.output, host, there)) return *std::move(found);
  return fail(errors::UnexpectedBackupOutput{.host = host, .output = result.output});
}

Result<FetchedBackup> create_and_fetch_backup(const Hosts& hosts, const Path& folder) {
  std::vector<std::string> nodes = hosts.topology.app.hosts;
  const auto leader = std::ranges::find_if(nodes, [&](const std::string& host) {
    const auto result = ask(hosts, host, leader_check_script(hosts.topology.app));
    return result && result->good();
  });
  if (leader != nodes.end()) std::iter_swap(nodes.begin(), leader);
  Error none = errors::NoNodeMadeBackup{};
  for (const std::string& host : nodes) {
    const std::string there = fmt::format("{}/taken-{}.ccbackup", backups_folder(hosts.topology), random_id());
    const ShellVariables variables = backup_variables(hosts.topology, there);
    const auto result = ask(hosts, host, host_script("backups", "create_backup", variables));
    if (!result || !result->good()) {
      add_error(none, host, result ? message_of_script(result->errors) : ErrorValue(result.error()));
      continue;
    }
    auto backup = kept_backup(result->output, host, there);
    if (!backup) {
      add_error(none, host, errors::UnexpectedNodeOutput{.output = result->output});
      continue;
    }
    const Path file = folder / (backup->name + ".ccbackup");
    const auto fetched = fetch_new(hosts, *backup, file);
    const auto removed = ask(hosts, host, host_script("backups", "delete_backup", variables));
    TRYV(fetched);
    TRYV(removed);
    return FetchedBackup{.backup = *std::move(backup), .file = file};
  }
  return fail(std::move(none));
}

Result<std::string> changed_since(const Hosts& hosts, const KeptBackup& backup) {
  const std::string script = host_script("backups", "show_changes", backup_variables(hosts.topology, backup.file));
  TRY(const ProcessResult result, ask(hosts, backup.host, script));
  if (result.good()) return result.output;
  return fail(errors::ScriptFailedOnHost{.host = backup.host, .output = message_of_script(result.errors)});
}

RestoreStages stages_to_restore(const Topology& topology, const KeptBackup& backup, const Release& target,
                                const Run& run, const Path& work) {
  RestoreStages out;
  const Path fetched = work / "backup.ccbackup", since = work / "since.json";
  const std::string uploaded = uploaded_file(topology, run.number);
  const std::string there = fmt::format("{}/restore-{}.ccbackup", backups_folder(topology), run.number);
  const std::string since_there = fmt::format("{}/restore-{}.json", backups_folder(topology), run.number);
  const std::string changes = run.kept() + "/since.json";
  const ShellVariables variables =
      backup_variables(topology, there) + ShellVariables{{"run", run.kept()},
                                                         {"uploaded", uploaded},
                                                         {"changes", changes},
                                                         {"since", backup.from_other_installation ? "" : since_there},
                                                         {"target_binary", target.folder() + "/bin/config-center"},
                                                         {"members", members_of(topology)},
                                                         {"data", topology.app.data_dir}};
  const ShellVariables download{{"marker", run.kept() + "/fetched"},
                                {"phrase", std::string(errors::WillBeDownloaded::kReason)}};

  out.before.push_back({.name = "download the backup",
                        .steps = {{.host = backup.host,
                                   .name = errors::StepCopyBackup{.backup = backup.name},
                                   .check = host_script("common", "check_marker", download),
                                   .action = host_script("common", "set_marker", download),
                                   .undo = "",
                                   .download = Download{.from = backup.file, .to = fetched},
                                   .timeout = kStateTimeout}}});
  Stage put{.name = "upload the backup to all nodes"}, stop{.name = "stop"},
      compare{.name = "find the changes that will be lost"};
  Stage restore{.name = std::string(kRestoreStage)};
  for (const std::string& host : topology.app.hosts) {
    put.steps.push_back({.host = host,
                         .name = errors::StepCopyBackup{.backup = backup.name},
                         .check = host_script("backups", "check_received", variables),
                         .action = host_script("backups", "receive_backup", variables),
                         .undo = host_script("backups", "delete_backup", variables),
                         .upload = Upload{.from = fetched, .to = uploaded},
                         .timeout = kStateTimeout});
    stop.steps.push_back(
        stopped_step({.component = "app", .host = host, .unit = std::string(kServiceUnit), .ready = ""}));
    compare.steps.push_back({.host = host,
                             .name = errors::StepChangesSinceBackup{},
                             .check = host_script("backups", "check_changes_recorded", variables),
                             .action = host_script("backups", "record_changes", variables),
                             .undo = host_script("backups", "delete_recorded_changes", variables),
                             .download = Download{.from = changes, .to = work / ("since-" + host + ".json")},
                             .timeout = kStateTimeout});
    restore.steps.push_back(
        {.host = host,
         .name = errors::StepRestoreBackup{.backup = backup.name},
         .check = host_script("backups", "check_restored", variables),
         .action = host_script("backups", "restore_data", variables),
         .undo = host_script("backups", "undo_restore", variables),
         .upload = backup.from_other_installation ? std::nullopt : std::optional(Upload{.from = since, .to = uploaded}),
         .timeout = kStateTimeout});
  }
  // All nodes restore the same backup. The report of the node with the highest revision is used, because that node has
  // all acknowledged changes.
  compare.afterwards = [work, since, hosts = topology.app.hosts]() -> Result<> {
    std::optional<std::string> best;
    std::uint64_t highest = 0;
    for (const std::string& host : hosts) {
      TRY(std::string said, read_file(work / ("since-" + host + ".json")));
      const auto revision = revision_in(object_of(said));
      if (!revision || (best && *revision <= highest)) continue;
      best = std::move(said);
      highest = *revision;
    }
    if (!best) return fail(errors::ChangesSinceBackupUnknown{});
    return write_file(since, *best, 0600);
  };
  out.before.push_back(std::move(put));
  out.before.push_back(std::move(stop));
  if (!backup.from_other_installation) out.before.push_back(std::move(compare));
  out.after.push_back(std::move(restore));
  return out;
}

Stage observers_after_restore(const Topology& topology, const Site& site, std::uint64_t restore, const Run& run) {
  Stage stage{.name = "data of " + site.name};
  const ShellVariables variables{{"kept", std::string(kKept)},
                                 {"run", run.kept()},
                                 {"restore", std::to_string(restore)},
                                 {"unit", std::string(kServiceUnit)},
                                 {"data", topology.app.data_dir}};
  for (const std::string& host : site.observers) {
    stage.steps.push_back({.host = host,
                           .name = errors::StepRestoredData{},
                           .check = host_script("observer_data", "check_observer_data", variables),
                           .action = host_script("observer_data", "set_observer_data_aside", variables),
                           .undo = host_script("observer_data", "put_observer_data_back", variables),
                           .again = host_script("observer_data", "start_with_data_put_back", variables),
                           .timeout = kStateTimeout});
  }
  return stage;
}

}  // namespace cc::deploy
