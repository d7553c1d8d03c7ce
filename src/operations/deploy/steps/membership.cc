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
const std::string& contact_node(const NodeService& app) {
  for (const std::string& host : app.hosts)
    if (!is_among(host, app.joined)) return host;
  return app.hosts.front();
}

ShellVariables member_variables(const Topology& topology, std::uint64_t node) {
  const NodeService& app = topology.app;
  return {{"binary", std::string(kBinary)},
          {"port", std::to_string(app.port)},
          {"node", std::to_string(node)},
          {"added", fmt::format("{}/added/{}", kKept, node)},
          {"members", std::to_string(all_nodes(topology).size())},
          {"metrics_port", std::to_string(app.metrics_port)},
          {"metrics_path", metrics_path(app)}};
}

Stage joining_stage_of(const Topology& topology, std::string name, const std::vector<std::string>& hosts) {
  const NodeService& app = topology.app;
  Stage stage{.name = std::move(name)};
  for (const std::string& host : hosts) {
    const std::uint64_t number = node_number(topology, host);
    const ShellVariables variables =
        member_variables(topology, number) +
        ShellVariables{{"raft_address", host_and_port(topology.host(host).address, app.raft_port)},
                       {"observer", yes_or_no(!is_among(host, app.hosts))}};
    stage.steps.push_back({.host = contact_node(app),
                           .name = errors::StepAddNode{.node = number, .host = host},
                           .check = host_script("membership", "check_added", variables),
                           .action = host_script("membership", "add_node", variables),
                           .undo = host_script("membership", "remove_node_if_added", variables)});
  }
  return stage;
}

}  // namespace

Stage joining_stage(const Topology& topology) {
  return joining_stage_of(topology, "joining", topology.app.joined);
}

Stage joining_stage(const Topology& topology, const Site& site) {
  return joining_stage_of(topology, "joining of " + site.name, site.observers);
}

Stage leaving_stage(const Topology& topology) {
  const NodeService& app = topology.app;
  Stage stage{.name = "leaving"};
  for (const auto& [host, number] : app.left) {
    stage.steps.push_back({.host = contact_node(app),
                           .name = errors::StepRemoveNode{.node = number, .host = host},
                           .check = host_script("membership", "check_removed", member_variables(topology, number)),
                           .action = host_script("membership", "remove_node", member_variables(topology, number)),
                           .undo = ""});
  }
  return stage;
}

}  // namespace cc::deploy
