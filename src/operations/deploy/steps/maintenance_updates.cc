#include <fmt/format.h>
#include <fmt/ranges.h>

#include "operations/deploy/files/cache.h"
#include "operations/deploy/files/database.h"
#include "operations/deploy/files/node_service.h"
#include "operations/deploy/steps/errors.h"
#include "operations/deploy/steps/install.h"
#include "operations/deploy/steps/maintenance.h"
#include "operations/deploy/steps/package_files.h"
#include "operations/deploy/steps/shell_script.h"
#include "operations/deploy/steps/systemd_services.h"
#include "operations/deploy/topology/sites.h"

namespace cc::deploy {
namespace {

using namespace std::chrono_literals;

Step update_step(const Topology& topology, const Secrets& secrets, const Host& host) {
  const ShellVariables variables =
      apt_variables(topology) +
      ShellVariables{{"packages", fmt::to_string(fmt::join(packages_of(topology, host), " "))},
                     {"binary", std::string(is_among(host.name, all_nodes(topology)) ? kBinary : "")}};
  std::string action = host_script("updates", "install_updates", variables);
  for (const Service& service : services_of(topology, secrets)) {
    if (service.host == host.name)
      action += host_script("updates", "run_with_updates", {{"unit", service.unit}}) + wait_until_ready(service);
  }
  return {.host = host.name,
          .name = errors::StepSecurityUpdates{},
          .check = host_script("updates", "check_updates", variables),
          .action = std::move(action),
          .undo = "",
          .timeout = 20min};
}

// The health checks of the installation that must succeed before the next host is updated.
Stage gate(const Topology& topology, const Secrets& secrets, const std::string& host) {
  Stage stage{.name = "after " + host};
  for (const Probe& probe : health_gates(topology, secrets)) {
    stage.steps.push_back({.host = probe.host,
                           .name = probe.name,
                           .check = host_script("updates", "check_gate", {{"probe", probe.script}}),
                           .action = host_script("updates", "pass_gate", {{"probe", probe.script}}),
                           .undo = ""});
  }
  return stage;
}

// The order of the updates.
enum class Turn { balancer, other, replica, node, primary };
Turn turn_of(const Topology& topology, const std::string& host) {
  const auto& database = topology.database;
  const auto& cache = topology.cache;
  if ((database && database->primary == host) || (cache && cache->primary == host)) return Turn::primary;
  if (is_among(host, topology.app.hosts)) return Turn::node;
  if ((database && is_among(host, hosts_of(*database))) || (cache && is_among(host, hosts_of(*cache))))
    return Turn::replica;
  if (topology.load_balancer && is_among(host, topology.load_balancer->hosts)) return Turn::balancer;
  return Turn::other;
}

}  // namespace

Stage package_lists_stage(const Topology& topology) {
  Stage stage{.name = "package lists"};
  for (const Host& host : topology.hosts) {
    if (!topology.packages.empty()) {
      stage.steps.push_back(package_files_step(topology, host));
      continue;
    }
    stage.steps.push_back({.host = host.name,
                           .name = errors::StepPackageLists{},
                           .check = host_script("updates", "check_package_lists"),
                           .action = host_script("updates", "update_package_lists", apt_variables(topology)),
                           .undo = "",
                           .timeout = 10min});
  }
  return stage;
}

Stage updates_stage(const Topology& topology, const Secrets& secrets) {
  Stage stage{.name = "updates"};
  for (const Host& host : topology.hosts) {
    if (is_among(host.name, all_nodes(topology)) || !packages_of(topology, host).empty())
      stage.steps.push_back(update_step(topology, secrets, host));
  }
  return stage;
}

Stages updates_stages(const Topology& topology, const Secrets& secrets, const std::vector<std::string>& hosts) {
  Stages stages;
  for (const Turn turn : {Turn::balancer, Turn::other, Turn::replica, Turn::node, Turn::primary}) {
    Stage nodes{
        .name = "updates of nodes", .one_host_after_the_other = true, .comes_last = leader_check_script(topology.app)};
    for (const std::string& host : hosts) {
      if (turn_of(topology, host) != turn) continue;
      Step step = update_step(topology, secrets, topology.host(host));
      if (turn == Turn::node) {
        nodes.steps.push_back(std::move(step));
      } else {
        stages.push_back({.name = "updates of " + host, .steps = {std::move(step)}});
        stages.push_back(gate(topology, secrets, host));
      }
    }
    if (nodes.steps.empty()) continue;
    stages.push_back(std::move(nodes));
    stages.push_back(gate(topology, secrets, "the nodes"));
  }
  return stages;
}

}  // namespace cc::deploy
