#include "operations/deploy/files/node_service.h"
#include "operations/deploy/steps/errors.h"
#include "operations/deploy/steps/maintenance.h"
#include "operations/deploy/steps/shell_script.h"

namespace cc::deploy {

Stage make_cleanup_stage(const Topology& topology) {
  Stage stage{.name = "cleaning"};
  const ShellVariables variables{{"program_dir", std::string(kInstallDir)},
                                 {"state_dir", std::string(kDeployStateDir)},
                                 {"data_dir", topology.app.data_dir}};
  for (const Host& host : topology.hosts) {
    stage.steps.push_back({.host = host.name,
                           .name = errors::StepLeftovers{},
                           .check_script = make_host_script("cleanup", "check_leftovers", variables),
                           .apply_script = make_host_script("cleanup", "delete_leftovers", variables)});
  }
  return stage;
}

Stage make_maintenance_metrics_stage(const Topology& topology, const DeploymentRun& run) {
  Stage stage{.name = "report"};
  if (!topology.exporters) return stage;
  const ShellVariables variables{{"textfile_dir", "/var/lib/prometheus/node-exporter"},
                                 {"marker", run.state_dir() + "/reported"}};
  for (const Host& host : topology.hosts) {
    stage.steps.push_back({.host = host.name,
                           .name = errors::StepMaintenanceMetrics{},
                           .check_script = make_host_script("cleanup", "check_reported", variables),
                           .apply_script = make_host_script("cleanup", "report_maintenance", variables)});
  }
  return stage;
}

}  // namespace cc::deploy
