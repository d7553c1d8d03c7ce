#include <fmt/format.h>
#include <fmt/ranges.h>

#include "operations/deploy/files/node_service.h"
#include "operations/deploy/steps/errors.h"
#include "operations/deploy/steps/install.h"
#include "operations/deploy/steps/local_repository.h"
#include "operations/deploy/steps/maintenance.h"
#include "operations/deploy/steps/shell_script.h"
#include "operations/deploy/steps/systemd_services.h"
#include "operations/deploy/topology/sites.h"

namespace cc::deploy {
namespace {

using namespace std::chrono_literals;

Step update_step(const Topology& topology, const Secrets& secrets, const Host& host) {
  const ShellVariables variables =
      apt_shell_variables(topology) +
      ShellVariables{{"packages", fmt::to_string(fmt::join(required_packages(topology, host), " "))},
                     {"binary", std::string(is_host_listed(host.name, all_node_hosts(topology)) ? kBinaryPath : "")}};
  std::string action = make_host_script("updates", "install_updates", variables);
  for (const SystemdService& service : list_services(topology, secrets)) {
    if (service.host == host.name)
      action += make_host_script("updates", "restart_after_updates", {{"unit", service.unit_name}}) +
                readiness_wait_script(service);
  }
  return {.host = host.name,
          .name = errors::StepSecurityUpdates{},
          .check_script = make_host_script("updates", "check_updates", variables),
          .apply_script = std::move(action),
          .timeout = 20min};
}

// The health checks of the installation that must succeed before the next host is updated.
Stage health_gate_stage(const Topology& topology, const Secrets& secrets, const std::string& host) {
  Stage stage{.name = "after " + host};
  for (const HostProbe& probe : make_health_gate_probes(topology, secrets)) {
    stage.steps.push_back({.host = probe.host,
                           .name = probe.name,
                           .check_script = make_host_script("updates", "check_gate", {{"probe", probe.script}}),
                           .apply_script = make_host_script("updates", "pass_gate", {{"probe", probe.script}})});
  }
  return stage;
}

// The order of the updates.
enum class UpdatePhase { balancer, other, replica, node, primary };
UpdatePhase update_phase(const Topology& topology, const std::string& host) {
  const auto& database = topology.database;
  const auto& cache = topology.cache;
  if ((database && database->primary == host) || (cache && cache->primary == host)) return UpdatePhase::primary;
  if (is_host_listed(host, topology.app.hosts)) return UpdatePhase::node;
  if (topology.runs_database(host) || topology.runs_cache(host)) return UpdatePhase::replica;
  if (topology.runs_balancer(host)) return UpdatePhase::balancer;
  return UpdatePhase::other;
}

}  // namespace

Stage make_apt_update_stage(const Topology& topology) {
  Stage stage{.name = "package lists"};
  for (const Host& host : topology.hosts) {
    if (!topology.packages_dir.empty()) {
      stage.steps.push_back(make_local_apt_repository_step(topology, host));
      continue;
    }
    stage.steps.push_back(
        {.host = host.name,
         .name = errors::StepPackageLists{},
         .check_script = make_host_script("updates", "check_package_lists"),
         .apply_script = make_host_script("updates", "update_package_lists", apt_shell_variables(topology)),
         .timeout = 10min});
  }
  return stage;
}

Stage make_update_check_stage(const Topology& topology, const Secrets& secrets) {
  Stage stage{.name = "updates"};
  for (const Host& host : topology.hosts) {
    if (is_host_listed(host.name, all_node_hosts(topology)) || !required_packages(topology, host).empty())
      stage.steps.push_back(update_step(topology, secrets, host));
  }
  return stage;
}

Stages make_rolling_update_stages(const Topology& topology, const Secrets& secrets,
                                  const std::vector<std::string>& hosts) {
  Stages stages;
  for (const UpdatePhase phase :
       {UpdatePhase::balancer, UpdatePhase::other, UpdatePhase::replica, UpdatePhase::node, UpdatePhase::primary}) {
    Stage nodes{
        .name = "updates of nodes", .is_serial = true, .is_last_host_script = leader_check_script(topology.app)};
    for (const std::string& host : hosts) {
      if (update_phase(topology, host) != phase) continue;
      Step step = update_step(topology, secrets, topology.host(host));
      if (phase == UpdatePhase::node) {
        nodes.steps.push_back(std::move(step));
      } else {
        stages.push_back({.name = "updates of " + host, .steps = {std::move(step)}});
        stages.push_back(health_gate_stage(topology, secrets, host));
      }
    }
    if (nodes.steps.empty()) continue;
    stages.push_back(std::move(nodes));
    stages.push_back(health_gate_stage(topology, secrets, "the nodes"));
  }
  return stages;
}

}  // namespace cc::deploy
