// Checks the network between the hosts before anything is installed: which ports are reachable, and the bandwidth. The
// hosts listen on their own unused ports during the check.
#pragma once

#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "operations/deploy/checks/host_check.h"
#include "operations/deploy/hosts/host_facts.h"
#include "operations/deploy/steps/executor.h"
#include "operations/deploy/topology/topology.h"

namespace cc::deploy {

// A connection that one host needs to a port of another. Both are host names.
struct RequiredConnection {
  std::string source_host, target_host;
  Port port = 0;
  MessageArg service_name;  // "the node's Raft"
};
std::vector<RequiredConnection> required_connections(const Topology& topology);

struct NetworkMeasurements {
  std::set<std::tuple<std::string, std::string, Port>> reachable_ports;  // Source host, target host, port.
  std::map<std::pair<std::string, std::string>, double> bandwidth_mbps;  // by sender and receiver
  std::set<std::string> tested_hosts;
};

// Measures the network between the hosts in `facts`, and skips the others. Blocks for about a second for each host.
NetworkMeasurements measure_network(const HostContext& hosts, const std::map<std::string, HostFacts>& facts);

// Checks the connections from one host.
std::vector<CheckResult> check_network(const Topology& topology, const Host& host, const NetworkMeasurements& network);

}  // namespace cc::deploy
