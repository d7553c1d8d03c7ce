#include "operations/deploy/hosts/network_check.h"

#include <algorithm>
#include <mutex>
#include <optional>
#include <thread>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "operations/deploy/files/cache.h"
#include "operations/deploy/files/database.h"
#include "operations/deploy/hosts/errors.h"
#include "operations/deploy/hosts/in_parallel.h"
#include "operations/deploy/steps/shell_script.h"
#include "operations/deploy/topology/ports.h"
#include "operations/deploy/topology/sites.h"

namespace cc::deploy {
namespace {

using namespace std::chrono_literals;

constexpr auto kNetworkTimeout = 2min;

std::string listen_script(const std::vector<Port>& ports, const std::string& process_file) {
  return host_script("network", "listen_on_ports",
                     {{"ports", fmt::to_string(fmt::join(ports, " "))}, {"process_file", process_file}});
}

std::string reach_script(const Topology& topology, const std::vector<RequiredConnection>& ways) {
  std::string targets;
  for (const RequiredConnection& way : ways)
    targets += fmt::format("{} {} {}\n", way.to, topology.host(way.to).address, way.port);
  return host_script("network", "reach_ports", {{"targets", targets}});
}

std::string bandwidth_script(const Host& to, Port port) {
  return host_script("network", "measure_bandwidth", {{"address", to.address}, {"port", std::to_string(port)}});
}

// The hosts that connect to a port of `host`.
std::vector<std::string> hosts_that_need(const Topology& topology, const Host& host, const TakenPort& port) {
  const Topology own = topology_for(topology, host.name);
  const std::string& place = port.place;
  const std::vector<std::string> none;
  const std::vector<std::string>& nodes = own.app.hosts;
  const std::vector<std::string> databases = topology.database ? hosts_of(*topology.database) : none;
  const std::vector<std::string> caches = topology.cache ? hosts_of(*topology.cache) : none;
  const std::vector<std::string>& sentinels = topology.cache ? topology.cache->sentinels : none;
  const std::vector<std::string>& balancers = own.load_balancer ? own.load_balancer->hosts : none;
  const auto together = [](std::initializer_list<std::vector<std::string>> lists) {
    std::vector<std::string> all;
    for (const auto& list : lists)
      all.insert(all.end(), list.begin(), list.end());
    std::ranges::sort(all);
    all.erase(std::ranges::unique(all).begin(), all.end());
    return all;
  };
  // `deploy verify` uses all ports for clients from the host of a node.
  if (port.for_clients) return place.starts_with("components.app.") ? together({balancers, nodes}) : nodes;
  if (place == "components.app.raft_port") return all_nodes(topology);
  if (place == "components.database.port") return together({nodes, databases});
  if (place == "components.cache.port") return together({nodes, caches, sentinels});
  if (place == "components.cache.sentinel_port") return together({nodes, sentinels});
  if (place == "components.prometheus.port" && topology.grafana) return {topology.grafana->host};
  if (topology.prometheus) return {topology.prometheus->host};  // Prometheus scrapes all other components
  return {};
}

// Arranges all pairs of hosts in rounds. In each round a host is in at most one pair (round-robin tournament).
std::vector<std::vector<std::pair<std::string, std::string>>> rounds_of(std::vector<std::string> hosts) {
  if (hosts.size() % 2 != 0) hosts.emplace_back();  // the host that is paired with "" pauses in this round
  std::vector<std::vector<std::pair<std::string, std::string>>> rounds;
  const std::size_t count = hosts.size();
  for (std::size_t round = 0; round + 1 < count; ++round) {
    auto& pairs = rounds.emplace_back();
    for (std::size_t i = 0; i < count / 2; ++i) {
      const std::string &one = hosts[i], &other = hosts[count - 1 - i];
      if (!one.empty() && !other.empty()) pairs.emplace_back(one, other);
    }
    std::ranges::rotate(hosts.begin() + 1, hosts.end() - 1, hosts.end());
  }
  return rounds;
}

class Measuring {
 public:
  Measuring(const Hosts& hosts, const std::map<std::string, Facts>& facts) : hosts_(hosts) {
    for (const auto& [name, found] : facts) {
      if (!found.root) continue;
      network_.asked.insert(name);
      names_.push_back(name);
      for (const TakenPort& each : ports_of(hosts_.topology, name))
        if (!found.taken.contains(each.port)) free_[name].push_back(each.port);
    }
  }

  Network run() {
    std::vector<std::jthread> listening;
    listening.reserve(free_.size());
    for (const auto& [name, ports] : free_) {
      listening.emplace_back([&name, &ports, this] { ask(name, listen_script(ports, process_file(name))); });
    }
    in_parallel(names_, names_.size(), [this](const std::string& name) { reach(name); });
    // It fills the network for a second for each pair of hosts.
    if (hosts_.topology.requirements.hardware.network.bandwidth > 0) {
      for (const auto& pairs : rounds_of(names_))
        in_parallel(pairs, pairs.size(), [this](const auto& pair) { send(pair.first, pair.second); });
    }
    in_parallel(names_, names_.size(), [this](const std::string& name) {
      ask(name, host_script("network", "stop_listening", {{"process_file", process_file(name)}}));
    });
    return std::move(network_);
  }

 private:
  std::optional<std::string> ask(const std::string& name, const std::string& script) const {
    const auto connection = hosts_.connect(hosts_.topology.host(name));
    auto ran = connection->run(as_root(script), {hosts_.clock, hosts_.clock.now() + kNetworkTimeout});
    if (!ran) return std::nullopt;
    return std::move(ran->output);
  }

  std::string process_file(const std::string& name) const {
    return fmt::format("/var/tmp/config-center-check-{}-{}", run_, name);
  }

  void reach(const std::string& name) {
    std::vector<RequiredConnection> ways = required_connections(hosts_.topology);
    std::erase_if(ways,
                  [&](const RequiredConnection& way) { return way.from != name || !network_.asked.contains(way.to); });
    if (ways.empty()) return;
    const auto output = ask(name, reach_script(hosts_.topology, ways));
    if (!output) return;
    for (const std::string_view line : split(*output, '\n')) {
      const auto blank = line.find(' ');
      if (!line.starts_with("reached=") || blank == std::string_view::npos) continue;
      const auto port = parse_uint(trim(line.substr(blank)), "port");
      if (!port) continue;
      const std::lock_guard lock(mutex_);
      network_.reached.emplace(name, line.substr(8, blank - 8), static_cast<Port>(*port));
    }
  }

  void send(const std::string& from, const std::string& to) {
    const auto free = free_.find(to);
    if (free == free_.end()) return;
    const auto output = ask(from, bandwidth_script(hosts_.topology.host(to), free->second.front()));
    if (!output || !output->starts_with("bytes=")) return;
    const auto bytes = parse_uint(trim(std::string_view(*output).substr(6)), "bytes");
    if (!bytes) return;
    const std::lock_guard lock(mutex_);
    network_.megabits[{from, to}] = network_.megabits[{to, from}] = static_cast<double>(*bytes) * 8 / 1e6;
  }

  const Hosts& hosts_;
  const std::string run_ = random_id();
  std::vector<std::string> names_;
  std::map<std::string, std::vector<Port>> free_;
  std::mutex mutex_;
  Network network_;  // results; guarded by mutex_
};

}  // namespace

std::vector<RequiredConnection> required_connections(const Topology& topology) {
  std::vector<RequiredConnection> ways;
  for (const Host& host : topology.hosts) {
    for (const TakenPort& each : ports_of(topology, host.name)) {
      for (const std::string& from : hosts_that_need(topology, host, each)) {
        if (from != host.name) ways.push_back({.from = from, .to = host.name, .port = each.port, .owner = each.owner});
      }
    }
  }
  return ways;
}

Network measure_network(const Hosts& hosts, const std::map<std::string, Facts>& facts) {
  return Measuring(hosts, facts).run();
}

std::vector<CheckResult> check_network(const Topology& topology, const Host& host, const Network& network) {
  std::vector<CheckResult> findings;
  const auto tell = [&](ErrorValue check, Verdict verdict, ErrorValue message) {
    findings.push_back(
        {.host = host.name, .check = std::move(check), .verdict = verdict, .message = std::move(message)});
  };
  const bool is_asked = network.asked.contains(host.name);
  const std::vector<RequiredConnection> ways = required_connections(topology);
  const double required = topology.requirements.hardware.network.bandwidth;
  std::vector<std::string> not_measured;
  for (const Host& other : topology.hosts) {
    if (other.name == host.name) continue;
    const bool both = is_asked && network.asked.contains(other.name);
    std::vector<Port> reached;
    std::vector<Phrase> not_reached;
    for (const RequiredConnection& way : ways) {
      if (way.from != host.name || way.to != other.name) continue;
      if (network.reached.contains({way.from, way.to, way.port})) {
        reached.push_back(way.port);
      } else {
        not_reached.push_back(errors::FoundPortOf{.port = way.port, .owner = way.owner});
      }
    }
    const Phrase ports = errors::CheckPortsOfHost{.host = other.name};
    if (!both && !(reached.empty() && not_reached.empty())) {
      tell(ports, Verdict::not_tested, errors::FoundPortsNotTested{});
    } else if (!not_reached.empty()) {
      tell(ports, Verdict::fail, errors::FoundPortsNotReached{.ports = not_reached});
    } else if (!reached.empty()) {
      tell(ports, Verdict::pass, errors::FoundPortsReached{.ports = reached});
    }
    if (required == 0 || site_of(topology, host.name) != site_of(topology, other.name)) continue;
    const auto found = network.megabits.find({host.name, other.name});
    if (found == network.megabits.end()) {
      not_measured.push_back(other.name);
    } else {
      tell(errors::CheckBandwidthToHost{.host = other.name}, found->second >= required ? Verdict::pass : Verdict::fail,
           errors::FoundAndRequired{.found = fmt::format("{:.0f} Mbps", found->second),
                                    .required = fmt::format("{:.4g}", required)});
    }
  }
  if (!not_measured.empty()) {
    tell(errors::CheckBandwidth{}, Verdict::not_tested, errors::FoundBandwidthNotMeasured{.hosts = not_measured});
  }
  return findings;
}

}  // namespace cc::deploy
