#include <fmt/format.h>

#include "operations/deploy/files/database.h"
#include "operations/deploy/files/load_balancer.h"
#include "operations/deploy/files/node_service.h"
#include "operations/deploy/hosts/errors.h"
#include "operations/deploy/steps/errors.h"
#include "operations/deploy/steps/maintenance.h"
#include "operations/deploy/steps/shell_script.h"
#include "operations/deploy/topology/sites.h"

namespace cc::deploy {
namespace {

using namespace std::chrono_literals;

constexpr auto kVacuumTimeout = 2h;  // for the largest archives

Step archive_maintenance_step(const DatabaseSpec& database) {
  const ShellVariables variables =
      database_shell_variables(database) + ShellVariables{{"name", database.database}, {"owner", database.username}};
  return {.host = database.primary,
          .name = errors::StepArchive{},
          .check_script = make_host_script("maintenance_databases", "check_archive", variables),
          .apply_script = make_host_script("maintenance_databases", "maintain_archive", variables),
          .timeout = kVacuumTimeout};
}

}  // namespace

HostProbe make_state_consistency_probe(const Topology& topology) {
  std::string servers;
  for (const std::string& host : topology.app.hosts)
    servers += (servers.empty() ? "" : ",") + node_url(topology, topology.host(host));
  return {.host = topology.app.hosts.front(),
          .name = errors::CheckSameState{},
          .script = make_host_script(
              "maintenance_databases", "compare_states",
              node_shell_variables() +
                  ShellVariables{{"servers", servers}, {"warning_status", fmt::to_string(kExitProbeWarning)}})};
}

Stage make_database_maintenance_stage(const Topology& topology, const DeploymentRun& run) {
  Stage stage{.name = "databases"};
  const ShellVariables variables = node_shell_variables() + ShellVariables{{"marker", run.state_dir() + "/kept-up"}};
  for (const std::string& host : all_node_hosts(topology)) {
    stage.steps.push_back({.host = host,
                           .name = errors::StepNodeState{},
                           .check_script = make_host_script("maintenance_databases", "check_node_state", variables),
                           .apply_script = make_host_script("maintenance_databases", "maintain_node_state", variables),
                           .timeout = kVacuumTimeout});
  }
  if (topology.database) stage.steps.push_back(archive_maintenance_step(*topology.database));
  return stage;
}

}  // namespace cc::deploy
