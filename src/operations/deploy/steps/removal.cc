#include "operations/deploy/steps/removal.h"

#include "operations/deploy/files/cache.h"
#include "operations/deploy/files/database.h"
#include "operations/deploy/files/node_service.h"
#include "operations/deploy/steps/errors.h"
#include "operations/deploy/steps/package_files.h"
#include "operations/deploy/steps/shell_script.h"
#include "operations/deploy/topology/sites.h"

namespace cc::deploy {
namespace {

std::string data_of(const Topology& topology, const Host& host) {
  std::string script;
  const auto empty = [&](const char* folder) {
    script += host_script("removal", "empty_folder", {{"folder", folder}});
  };
  if (is_among(host.name, all_nodes(topology)))
    script += host_script("removal", "remove_folder", {{"folder", topology.app.data_dir}});
  if (topology.database && is_among(host.name, hosts_of(*topology.database)))
    script += host_script("removal", "reset_database", {{"settings", "/etc/postgresql/VERSION"}});
  if (topology.cache && is_among(host.name, hosts_of(*topology.cache))) empty("/var/lib/redis");
  if (topology.prometheus && topology.prometheus->host == host.name) empty("/var/lib/prometheus/metrics2");
  if (topology.alertmanager && topology.alertmanager->host == host.name) empty("/var/lib/prometheus/alertmanager");
  return script;
}

}  // namespace

Stage removal_stage(const Topology& topology, bool keep_data) {
  Stage stage{.name = "remove"};
  const ShellVariables kept{{"kept", std::string(kKept)}};
  for (const Host& host : topology.hosts) {
    std::string action;
    if (is_among(host.name, all_nodes(topology)))
      action +=
          host_script("removal", "remove_program",
                      {{"node_unit", std::string(kServiceUnit)}, {"program_folder", std::string(kServiceFolder)}});
    if (!topology.packages.empty())
      action += host_script("removal", "remove_folder", {{"folder", std::string(kPackagesFolder)}});
    action += host_script("removal", "restore_original_files", kept);
    if (!keep_data) action += data_of(topology, host);
    action += host_script("removal", "forget_deployments", kept);
    stage.steps.push_back(
        {.host = host.name,
         .name = keep_data ? Phrase(errors::StepRemoveFiles{}) : Phrase(errors::StepRemoveFilesAndData{}),
         .check = host_script("removal", "check_installation_removed", kept),
         .action = std::move(action),
         .undo = ""});
  }
  return stage;
}

}  // namespace cc::deploy
