#include "operations/deploy/steps/membership.h"

#include <fmt/format.h>

#include "base/system/host_port.h"
#include "operations/deploy/files/monitoring.h"
#include "operations/deploy/files/node_service.h"
#include "operations/deploy/steps/errors.h"
#include "operations/deploy/steps/shell_script.h"
#include "operations/deploy/topology/node_ids.h"
#include "operations/deploy/topology/sites.h"

namespace cc::deploy {
namespace {

// A node that is already a member of the cluster.
const std::string& contact_node(const AppSpec& app) {
  for (const std::string& host : app.hosts)
    if (!is_host_listed(host, app.joined_hosts)) return host;
  return app.hosts.front();
}

ShellVariables member_variables(const Topology& topology, std::uint64_t node) {
  const AppSpec& app = topology.app;
  return {{"binary", std::string(kBinaryPath)},
          {"port", std::to_string(app.port)},
          {"node", std::to_string(node)},
          {"added_marker", fmt::format("{}/added/{}", kDeployStateDir, node)},
          {"members", std::to_string(all_node_hosts(topology).size())},
          {"metrics_port", std::to_string(app.metrics_port)},
          {"metrics_path", metrics_path(app)}};
}

}  // namespace

Stage make_cluster_join_stage(const Topology& topology, std::string name, const std::vector<std::string>& hosts) {
  const AppSpec& app = topology.app;
  Stage stage{.name = std::move(name)};
  for (const std::string& host : hosts) {
    const std::uint64_t id = node_id(topology, host);
    const ShellVariables variables =
        member_variables(topology, id) +
        ShellVariables{{"raft_address", format_host_and_port(topology.host(host).address, app.raft_port)},
                       {"observer", to_yes_no(!is_host_listed(host, app.hosts))}};
    stage.steps.push_back({.host = contact_node(app),
                           .name = errors::StepAddNode{.node = id, .host = host},
                           .check_script = make_host_script("membership", "check_added", variables),
                           .apply_script = make_host_script("membership", "add_node", variables),
                           .undo_script = make_host_script("membership", "remove_node_if_added", variables)});
  }
  return stage;
}

Stage make_cluster_leave_stage(const Topology& topology) {
  const AppSpec& app = topology.app;
  Stage stage{.name = "leaving"};
  for (const auto& [host, id] : app.removed_nodes) {
    stage.steps.push_back(
        {.host = contact_node(app),
         .name = errors::StepRemoveNode{.node = id, .host = host},
         .check_script = make_host_script("membership", "check_removed", member_variables(topology, id)),
         .apply_script = make_host_script("membership", "remove_node", member_variables(topology, id))});
  }
  return stage;
}

}  // namespace cc::deploy
