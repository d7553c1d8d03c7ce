// The sites of a topology. For its clients a site is an installation of its own, with nodes and load balancers. So a
// site is handled as a Topology too, and the same functions make its files, services and checks.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "operations/deploy/topology/topology.h"

namespace cc::deploy {

// The observers and the load balancers, each host once.
std::vector<std::string> site_hosts(const Site& site);

// Null for the hosts of the main site, which has the voters and all other `components`.
const Site* find_site_by_host(const Topology& topology, std::string_view host);

// The hosts of all nodes: the voters, then the observers of each site.
std::vector<std::string> all_node_hosts(const Topology& topology);

// Only the site's hosts, with its observers as `app`, its load balancers and its names for TLS. It has no database,
// cache or Prometheus, and none of the settings and secrets that only a leader needs.
Topology site_topology(const Topology& topology, const Site& site);

// site_topology() for a host of a site, otherwise the topology itself.
Topology host_topology(const Topology& topology, std::string_view host);

// The topology itself, whose `app` and `load_balancer` are those of the main site, then site_topology() of each site.
std::vector<Topology> split_topology_by_site(const Topology& topology);

// Whether the host belongs to a site with Site::left_out.
bool is_host_skipped(const Topology& topology, std::string_view host);

}  // namespace cc::deploy
