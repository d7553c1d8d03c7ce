#include "operations/deploy/topology/node_ids.h"

#include <algorithm>

#include <boost/json.hpp>

#include "base/system/host_port.h"
#include "operations/deploy/topology/errors.h"
#include "operations/deploy/topology/sites.h"

namespace cc::deploy {
namespace {

namespace json = boost::json;

}  // namespace

std::uint64_t node_id(const Topology& topology, const std::string& host) {
  if (const auto it = topology.app.node_ids.find(host); it != topology.app.node_ids.end()) return it->second;
  const std::vector<std::string> nodes = all_node_hosts(topology);
  return static_cast<std::uint64_t>(std::ranges::find(nodes, host) - nodes.begin()) + 1;
}

Result<NodeIdRegistry> NodeIdRegistry::load(const Path& file) {
  auto text = read_file(file);
  if (!text && text.error().code == Code::not_found) return NodeIdRegistry();
  if (!text) return fail(std::move(text).error());
  const auto corrupt_error = [&] { return fail(errors::NodeNumbersCorrupt{.file = file.string()}); };
  boost::system::error_code error;
  const json::value value = json::parse(*text, error);
  if (error || !value.is_object()) return corrupt_error();
  NodeIdRegistry registry;
  for (const auto& member : value.get_object()) {
    if (!member.value().is_object()) return corrupt_error();
    const json::object& fields = member.value().get_object();
    const auto *number = fields.if_contains("number"), *founder = fields.if_contains("founder"),
               *left = fields.if_contains("left"), *address = fields.if_contains("address");
    if (number == nullptr || !number->is_int64() || founder == nullptr || !founder->is_bool() || left == nullptr ||
        !left->is_bool() || address == nullptr || !address->is_string())
      return corrupt_error();
    const auto* observer = fields.if_contains("observer");
    registry.nodes_by_host_[member.key()] = {.id = static_cast<std::uint64_t>(number->get_int64()),
                                             .is_initial_member = founder->get_bool(),
                                             .address = std::string(address->get_string()),
                                             .is_removed = left->get_bool(),
                                             .is_observer = observer != nullptr && *observer == true};
  }
  return registry;
}

Result<> NodeIdRegistry::save(const Path& file) const {
  json::object root;
  for (const auto& [host, node] : nodes_by_host_)
    root[host] = {{"number", node.id},
                  {"founder", node.is_initial_member},
                  {"address", node.address},
                  {"left", node.is_removed},
                  {"observer", node.is_observer}};
  TRYV(make_directories(file.parent_path(), 0700));
  return write_file(file, json::serialize(root) + "\n", 0600);
}

Result<> NodeIdRegistry::check_roles_unchanged(const Topology& topology) const {
  for (const std::string& host : all_node_hosts(topology)) {
    const auto known = nodes_by_host_.find(host);
    if (known == nodes_by_host_.end() || known->second.is_removed) continue;
    const bool is_voter = is_host_listed(host, topology.app.hosts);
    if (known->second.is_observer && is_voter) return fail(errors::ObserverBecameVoter{.host = host});
    if (!known->second.is_observer && !is_voter) return fail(errors::VoterBecameObserver{.host = host});
  }
  return {};
}

void NodeIdRegistry::assign_ids(AppSpec& app, const Topology& topology) {
  std::vector<std::string> hosts = app.hosts;
  for (const Site& site : topology.sites)
    hosts.insert(hosts.end(), site.observers.begin(), site.observers.end());
  const bool first = nodes_by_host_.empty();
  std::uint64_t max_id = 0;
  for (auto& [host, node] : nodes_by_host_) {
    max_id = std::max(max_id, node.id);
    if (!is_host_listed(host, hosts)) node.is_removed = true;
  }
  for (const std::string& host : hosts) {
    Node& node = nodes_by_host_[host];
    const bool observer = !is_host_listed(host, app.hosts);
    // A removed node that is added again gets a new number, because its old data and votes are lost.
    if (node.id == 0 || node.is_removed)
      node = {.id = ++max_id, .is_initial_member = first && !observer, .address = {}, .is_observer = observer};
    node.address = format_host_and_port(topology.host(host).address, app.raft_port);
  }
  app.node_ids.clear();
  app.joined_hosts.clear();
  app.initial_members.clear();
  app.removed_nodes.clear();
  for (const auto& [host, node] : nodes_by_host_) {
    if (node.is_initial_member) app.initial_members[node.id] = node.address;
    if (node.is_removed) {
      app.removed_nodes[host] = node.id;
      continue;
    }
    app.node_ids[host] = node.id;
    if (!node.is_initial_member && !node.is_observer) app.joined_hosts.push_back(host);
  }
}

}  // namespace cc::deploy
