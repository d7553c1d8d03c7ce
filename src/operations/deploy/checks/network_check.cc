#include "operations/deploy/checks/network_check.h"

#include <algorithm>
#include <thread>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/crypto/crypto.h"
#include "base/mutex.h"
#include "base/text/text.h"
#include "operations/deploy/hosts/errors.h"
#include "operations/deploy/hosts/parallel_for_each.h"
#include "operations/deploy/steps/shell_script.h"
#include "operations/deploy/topology/ports.h"
#include "operations/deploy/topology/sites.h"

namespace cc::deploy {
namespace {

using namespace std::chrono_literals;

constexpr auto kNetworkTimeout = 2min;

std::string port_probe_script(const Topology& topology, const std::vector<RequiredConnection>& connections) {
  std::string targets;
  for (const RequiredConnection& connection : connections)
    targets += fmt::format("{} {} {}\n", connection.target_host, topology.host(connection.target_host).address,
                           connection.port);
  return make_host_script("network", "probe_ports", {{"targets", targets}});
}

// The hosts that connect to a port of `host`.
std::vector<std::string> port_clients(const Topology& topology, const Host& host, const PortAssignment& port) {
  const Topology host_view = effective_topology(topology, host.name);
  const std::string& yaml_path = port.yaml_path;
  const std::vector<std::string> none;
  const std::vector<std::string>& nodes = host_view.app.hosts;
  const std::vector<std::string> databases = topology.database ? database_hosts(*topology.database) : none;
  const std::vector<std::string> caches = topology.cache ? cache_hosts(*topology.cache) : none;
  const std::vector<std::string>& sentinels = topology.cache ? topology.cache->sentinels : none;
  const std::vector<std::string>& balancers = host_view.load_balancer ? host_view.load_balancer->hosts : none;
  const auto merge_unique = [](std::initializer_list<std::vector<std::string>> lists) {
    std::vector<std::string> merged;
    for (const auto& list : lists)
      merged.insert(merged.end(), list.begin(), list.end());
    std::ranges::sort(merged);
    merged.erase(std::ranges::unique(merged).begin(), merged.end());
    return merged;
  };
  // `deploy verify` uses all ports for clients from the host of a node.
  if (port.is_client_facing) return yaml_path.starts_with("components.app.") ? merge_unique({balancers, nodes}) : nodes;
  if (yaml_path == "components.app.raft_port") return all_node_hosts(topology);
  if (yaml_path == "components.database.port") return merge_unique({nodes, databases});
  if (yaml_path == "components.cache.port") return merge_unique({nodes, caches, sentinels});
  if (yaml_path == "components.cache.sentinel_port") return merge_unique({nodes, sentinels});
  if (yaml_path == "components.prometheus.port" && topology.grafana) return {topology.grafana->host};
  if (topology.prometheus) return {topology.prometheus->host};  // Prometheus scrapes all other components
  return {};
}

// Arranges all pairs of hosts in rounds. In each round a host is in at most one pair (round-robin tournament).
std::vector<std::vector<std::pair<std::string, std::string>>> round_robin_pairs(std::vector<std::string> hosts) {
  if (hosts.size() % 2 != 0) hosts.emplace_back();  // the host that is paired with "" pauses in this round
  std::vector<std::vector<std::pair<std::string, std::string>>> rounds;
  const std::size_t count = hosts.size();
  for (std::size_t round = 0; round + 1 < count; ++round) {
    auto& pairs = rounds.emplace_back();
    for (std::size_t i = 0; i < count / 2; ++i) {
      const std::string &first = hosts[i], &second = hosts[count - 1 - i];
      if (!first.empty() && !second.empty()) pairs.emplace_back(first, second);
    }
    std::ranges::rotate(hosts.begin() + 1, hosts.end() - 1, hosts.end());
  }
  return rounds;
}

class NetworkProber {
 public:
  NetworkProber(const HostContext& hosts, const std::map<std::string, HostFacts>& facts) : hosts_(hosts) {
    for (const auto& [name, found] : facts) {
      if (!found.has_root_access) continue;
      network_.tested_hosts.insert(name);
      host_names_.push_back(name);
      for (const PortAssignment& entry : host_ports(hosts_.topology, name))
        if (!found.used_ports.contains(entry.port)) free_ports_[name].push_back(entry.port);
    }
  }

  NetworkMeasurements run() {
    std::vector<std::jthread> listening;
    listening.reserve(free_ports_.size());
    for (const auto& [name, ports] : free_ports_) {
      const ShellVariables variables{{"ports", fmt::to_string(fmt::join(ports, " "))},
                                     {"pid_file", pid_file_path(name)}};
      listening.emplace_back(
          [&name, variables, this] { run_on_host(name, make_host_script("network", "listen_on_ports", variables)); });
    }
    parallel_for_each(host_names_, host_names_.size(), [this](const std::string& name) { probe_ports(name); });
    // It fills the network for a second for each pair of hosts.
    if (hosts_.topology.requirements.hardware.network.bandwidth_mbps > 0) {
      for (const auto& pairs : round_robin_pairs(host_names_))
        parallel_for_each(pairs, pairs.size(),
                          [this](const auto& pair) { measure_bandwidth(pair.first, pair.second); });
    }
    parallel_for_each(host_names_, host_names_.size(), [this](const std::string& name) {
      run_on_host(name, make_host_script("network", "stop_listening", {{"pid_file", pid_file_path(name)}}));
    });
    const MutexLock lock(mutex_);
    return std::move(network_);
  }

 private:
  // Returns the output, which is empty if the host is unreachable.
  std::string run_on_host(const std::string& name, const std::string& script) const {
    return hosts_.run_as_root(name, script, kNetworkTimeout).value_or(ProcessResult{}).stdout_text;
  }

  std::string pid_file_path(const std::string& name) const {
    return fmt::format("/var/tmp/config-center-check-{}-{}", run_id_, name);
  }

  void probe_ports(const std::string& name) {
    std::vector<RequiredConnection> connections = required_connections(hosts_.topology);
    std::erase_if(connections, [&](const RequiredConnection& connection) {
      return connection.source_host != name ||
             std::ranges::find(host_names_, connection.target_host) == host_names_.end();
    });
    if (connections.empty()) return;
    const std::string output = run_on_host(name, port_probe_script(hosts_.topology, connections));
    for (const std::string_view line : split(output, '\n')) {
      const auto space = line.find(' ');
      if (!line.starts_with("reached=") || space == std::string_view::npos) continue;
      const auto port = parse_uint(trim(line.substr(space)), "port");
      if (!port) continue;
      const MutexLock lock(mutex_);
      network_.reachable_ports.emplace(name, line.substr(8, space - 8), static_cast<Port>(*port));
    }
  }

  void measure_bandwidth(const std::string& from, const std::string& to) {
    const auto free = free_ports_.find(to);
    if (free == free_ports_.end()) return;
    const ShellVariables variables{{"address", hosts_.topology.host(to).address},
                                   {"port", std::to_string(free->second.front())}};
    const std::string output = run_on_host(from, make_host_script("network", "measure_bandwidth", variables));
    if (!output.starts_with("bytes=")) return;
    const auto bytes = parse_uint(trim(std::string_view(output).substr(6)), "bytes");
    if (!bytes) return;
    const MutexLock lock(mutex_);
    network_.bandwidth_mbps[{from, to}] = network_.bandwidth_mbps[{to, from}] = static_cast<double>(*bytes) * 8 / 1e6;
  }

  const HostContext& hosts_;
  const std::string run_id_ = random_id();
  std::vector<std::string> host_names_;
  std::map<std::string, std::vector<Port>> free_ports_;
  Mutex mutex_;
  NetworkMeasurements network_ GUARDED_BY(mutex_);  // results
};

}  // namespace

std::vector<RequiredConnection> required_connections(const Topology& topology) {
  std::vector<RequiredConnection> connections;
  for (const Host& host : topology.hosts) {
    for (const PortAssignment& entry : host_ports(topology, host.name)) {
      for (const std::string& from : port_clients(topology, host, entry)) {
        if (from != host.name)
          connections.push_back(
              {.source_host = from, .target_host = host.name, .port = entry.port, .service_name = entry.service_name});
      }
    }
  }
  return connections;
}

NetworkMeasurements measure_network(const HostContext& hosts, const std::map<std::string, HostFacts>& facts) {
  return NetworkProber(hosts, facts).run();
}

std::vector<CheckResult> check_network(const Topology& topology, const Host& host, const NetworkMeasurements& network) {
  std::vector<CheckResult> results;
  const auto report = [&](MessageArg check, Verdict verdict, MessageArg message) {
    results.push_back(
        {.host = host.name, .check_name = std::move(check), .verdict = verdict, .message = std::move(message)});
  };
  const bool is_tested = network.tested_hosts.contains(host.name);
  const std::vector<RequiredConnection> connections = required_connections(topology);
  const double required = topology.requirements.hardware.network.bandwidth_mbps;
  std::vector<std::string> not_measured;
  for (const Host& other : topology.hosts) {
    if (other.name == host.name) continue;
    const bool both_tested = is_tested && network.tested_hosts.contains(other.name);
    std::vector<Port> reached;
    std::vector<LocalizedMessage> not_reached;
    for (const RequiredConnection& connection : connections) {
      if (connection.source_host != host.name || connection.target_host != other.name) continue;
      if (network.reachable_ports.contains({connection.source_host, connection.target_host, connection.port})) {
        reached.push_back(connection.port);
      } else {
        not_reached.push_back(errors::FoundPortOf{.port = connection.port, .owner = connection.service_name});
      }
    }
    const LocalizedMessage ports = errors::CheckPortsOfHost{.host = other.name};
    if (!both_tested && !(reached.empty() && not_reached.empty())) {
      report(ports, Verdict::not_tested, errors::FoundPortsNotTested{});
    } else if (!not_reached.empty()) {
      report(ports, Verdict::fail, errors::FoundPortsNotReached{.ports = not_reached});
    } else if (!reached.empty()) {
      report(ports, Verdict::pass, errors::FoundPortsReached{.ports = reached});
    }
    if (required == 0 || find_site_by_host(topology, host.name) != find_site_by_host(topology, other.name)) continue;
    const auto found = network.bandwidth_mbps.find({host.name, other.name});
    if (found == network.bandwidth_mbps.end()) {
      not_measured.push_back(other.name);
    } else {
      report(errors::CheckBandwidthToHost{.host = other.name},
             found->second >= required ? Verdict::pass : Verdict::fail,
             errors::FoundAndRequired{.found = fmt::format("{:.0f} Mbps", found->second),
                                      .required = fmt::format("{:.4g}", required)});
    }
  }
  if (!not_measured.empty()) {
    report(errors::CheckBandwidth{}, Verdict::not_tested, errors::FoundBandwidthNotMeasured{.hosts = not_measured});
  }
  return results;
}

}  // namespace cc::deploy
