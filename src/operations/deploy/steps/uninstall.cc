#include "operations/deploy/steps/uninstall.h"

#include "operations/deploy/files/node_service.h"
#include "operations/deploy/steps/errors.h"
#include "operations/deploy/steps/local_repository.h"
#include "operations/deploy/steps/shell_script.h"
#include "operations/deploy/steps/stored_backups.h"
#include "operations/deploy/topology/sites.h"

namespace cc::deploy {
namespace {

std::string delete_data_script(const Topology& topology, const Host& host) {
  std::string script;
  const auto clear_directory = [&](const char* directory) {
    script += make_host_script("removal", "clear_directory", {{"directory", directory}});
  };
  if (is_host_listed(host.name, all_node_hosts(topology))) {
    script += move_backups_out_of_data_script(topology, host.name);
    script += make_host_script("removal", "remove_directory", {{"directory", topology.app.data_dir}});
  }
  if (topology.runs_database(host.name))
    script += make_host_script("removal", "reset_database", {{"settings", "/etc/postgresql/VERSION"}});
  if (topology.runs_cache(host.name)) clear_directory("/var/lib/redis");
  if (topology.runs_prometheus(host.name)) clear_directory("/var/lib/prometheus/metrics2");
  if (topology.runs_alertmanager(host.name)) clear_directory("/var/lib/prometheus/alertmanager");
  return script;
}

}  // namespace

Stage make_uninstall_stage(const Topology& topology, bool keep_data) {
  Stage stage{.name = "remove"};
  const ShellVariables variables{{"state_dir", std::string(kDeployStateDir)}};
  for (const Host& host : topology.hosts) {
    std::string action;
    if (is_host_listed(host.name, all_node_hosts(topology)))
      action +=
          make_host_script("removal", "remove_program",
                           {{"node_unit", std::string(kNodeUnitName)}, {"program_dir", std::string(kInstallDir)}});
    if (!topology.packages_dir.empty())
      action += make_host_script("removal", "remove_directory", {{"directory", std::string(kLocalAptRepositoryDir)}});
    action += make_host_script("removal", "restore_original_files", variables);
    if (!keep_data) action += delete_data_script(topology, host);
    action += make_host_script("removal", "purge_deployment_state", variables);
    stage.steps.push_back({.host = host.name,
                           .name = keep_data ? LocalizedMessage(errors::StepRemoveFiles{})
                                             : LocalizedMessage(errors::StepRemoveFilesAndData{}),
                           .check_script = make_host_script("removal", "check_installation_removed", variables),
                           .apply_script = std::move(action)});
  }
  return stage;
}

}  // namespace cc::deploy
