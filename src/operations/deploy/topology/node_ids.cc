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

std::uint64_t node_number(const Topology& topology, const std::string& host) {
  if (const auto given = topology.app.numbers.find(host); given != topology.app.numbers.end()) return given->second;
  const std::vector<std::string> nodes = all_nodes(topology);
  return static_cast<std::uint64_t>(std::ranges::find(nodes, host) - nodes.begin()) + 1;
}

Result<NodeIds> NodeIds::read(const Path& file) {
  auto text = read_file(file);
  if (!text && text.error().code == Code::not_found) return NodeIds();
  if (!text) return fail(std::move(text).error());
  const auto broken = [&] { return fail(errors::NodeNumbersDamaged{.file = file.string()}); };
  boost::system::error_code error;
  const json::value value = json::parse(*text, error);
  if (error || !value.is_object()) return broken();
  NodeIds numbers;
  for (const auto& member : value.get_object()) {
    if (!member.value().is_object()) return broken();
    const json::object& from = member.value().get_object();
    const auto *number = from.if_contains("number"), *founder = from.if_contains("founder"),
               *left = from.if_contains("left"), *address = from.if_contains("address");
    if (number == nullptr || !number->is_int64() || founder == nullptr || !founder->is_bool() || left == nullptr ||
        !left->is_bool() || address == nullptr || !address->is_string())
      return broken();
    const auto* observer = from.if_contains("observer");
    numbers.nodes_[member.key()] = {.number = static_cast<std::uint64_t>(number->get_int64()),
                                    .founder = founder->get_bool(),
                                    .address = std::string(address->get_string()),
                                    .left = left->get_bool(),
                                    .observer = observer != nullptr && *observer == true};
  }
  return numbers;
}

Result<> NodeIds::keep(const Path& file) const {
  json::object all;
  for (const auto& [host, node] : nodes_)
    all[host] = {{"number", node.number},
                 {"founder", node.founder},
                 {"address", node.address},
                 {"left", node.left},
                 {"observer", node.observer}};
  TRYV(make_directories(file.parent_path(), 0700));
  return write_file(file, json::serialize(all) + "\n", 0600);
}

Result<> NodeIds::check_memberships(const Topology& topology) const {
  for (const std::string& host : all_nodes(topology)) {
    const auto known = nodes_.find(host);
    if (known == nodes_.end() || known->second.left) continue;
    const bool votes = is_among(host, topology.app.hosts);
    if (known->second.observer && votes) return fail(errors::ObserverBecameVoter{.host = host});
    if (!known->second.observer && !votes) return fail(errors::VoterBecameObserver{.host = host});
  }
  return {};
}

void NodeIds::apply(NodeService& app, const Topology& topology) {
  std::vector<std::string> hosts = app.hosts;
  for (const Site& site : topology.sites)
    hosts.insert(hosts.end(), site.observers.begin(), site.observers.end());
  const bool first = nodes_.empty();
  std::uint64_t max = 0;
  for (const auto& [host, node] : nodes_)
    max = std::max(max, node.number);
  for (auto& [host, node] : nodes_) {
    if (is_among(host, hosts)) continue;
    node.left = true;
  }
  for (const std::string& host : hosts) {
    Node& node = nodes_[host];
    const bool observer = !is_among(host, app.hosts);
    // A removed node that is added again gets a new number, because its old data and votes are lost.
    if (node.number == 0 || node.left)
      node = {.number = ++max, .founder = first && !observer, .address = {}, .observer = observer};
    node.address = host_and_port(topology.host(host).address, app.raft_port);
  }
  app.numbers.clear();
  app.joined.clear();
  app.founders.clear();
  app.left.clear();
  for (const auto& [host, node] : nodes_) {
    if (node.founder) app.founders[node.number] = node.address;
    if (node.left) {
      app.left[host] = node.number;
      continue;
    }
    app.numbers[host] = node.number;
    if (!node.founder && !node.observer) app.joined.push_back(host);
  }
}

}  // namespace cc::deploy
