#include "operations/deploy/steps/stored_backups.h"

#include <algorithm>
#include <functional>

#include "base/text/text.h"
#include "operations/deploy/files/node_service.h"
#include "operations/deploy/steps/errors.h"
#include "operations/deploy/steps/shell_script.h"

namespace cc::deploy {
namespace {

ShellVariables stored_backup_variables(const Topology& topology, const std::string& host) {
  return {{"data_dir", topology.app.data_dir},
          {"backup_dir", local_backup_directory(topology.app, host)},
          {"default_backup_dir", std::string(kDefaultBackupDirectory)},
          {"node_user", std::string(kNodeUser)}};
}

Result<> add_stored_data_of_host(const HostContext& hosts, const std::string& host, StoredData& stored) {
  const std::string script =
      make_host_script("stored_backups", "describe_stored_data", stored_backup_variables(hosts.topology, host));
  TRY(const ProcessResult result, hosts.run_as_root(host, script, std::chrono::minutes(1)));
  if (!result.succeeded())
    return fail(errors::ScriptFailedOnHost{.host = host, .output = script_output_to_message(result.stderr_text)});
  for (const std::string_view line : split(result.stdout_text, '\n')) {
    if (line == "log") stored.has_cluster = true;
    if (line.starts_with('/'))
      stored.backups.push_back({.host = host, .remote_path = std::string(line), .name = Path(line).stem().string()});
  }
  std::ranges::sort(stored.backups, std::greater(), &RemoteBackup::name);  // names begin with the time
  return {};
}

}  // namespace

Result<StoredData> inspect_stored_data(const HostContext& hosts) {
  StoredData stored;
  for (const std::string& host : hosts.topology.app.hosts)
    TRYV(add_stored_data_of_host(hosts, host, stored));
  return stored;
}

Result<RemoteBackup> select_stored_backup(const StoredData& stored, std::string_view name) {
  for (const RemoteBackup& backup : stored.backups)
    if (name == "latest" || name == backup.name || name == backup.name + ".ccbackup") return backup;
  return fail(errors::StoredBackupNotFound{.name = std::string(name)});
}

Result<> check_no_backups_ignored(const HostContext& hosts) {
  const auto& settings = hosts.topology.app.settings;
  if (const auto choice = settings.find("backup.restore_from"); choice != settings.end() && !choice->second.empty())
    return {};
  StoredData stored;
  for (const std::string& host : hosts.topology.app.hosts)
    if (!add_stored_data_of_host(hosts, host, stored) || stored.has_cluster) return {};
  if (stored.backups.empty()) return {};
  const RemoteBackup& latest = stored.backups.front();
  return fail(errors::EmptyNodesBesideBackups{.host = latest.host, .file = latest.remote_path});
}

std::string move_backups_out_of_data_script(const Topology& topology, const std::string& host) {
  return make_host_script("stored_backups", "move_backups_out_of_data", stored_backup_variables(topology, host));
}

}  // namespace cc::deploy
