// To its clients, a site looks like a separate installation with its own nodes and load balancers. A site is therefore
// represented as a Topology too, and the same functions generate its files, services and checks.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "operations/deploy/topology/topology.h"

namespace cc::deploy {

// Returns the hosts of the site's observers and load balancers, without duplicates.
std::vector<std::string> site_hosts(const Site& site);

// Returns a pointer into `topology`, or null for a host of the main site, which runs the voters and everything else
// under `components`.
const Site* find_site_by_host(const Topology& topology, std::string_view host);

// Returns the hosts of the voters, followed by those of each site's observers.
std::vector<std::string> all_node_hosts(const Topology& topology);

// Returns a topology with only the site's hosts, load balancers and TLS names, and with its observers as `app`. It has
// no database, cache or Prometheus, and none of the settings and secrets that only voters need.
Topology site_topology(const Topology& topology, const Site& site);

// Returns the site_topology() of the host's site, or `topology` itself for a host of the main site.
Topology effective_topology(const Topology& topology, std::string_view host);

// Returns `topology` itself, which stands for the main site, followed by the site_topology() of each other site.
std::vector<Topology> split_topology_by_site(const Topology& topology);

// Returns whether the host belongs to a site with Site::is_skipped_in_run set.
bool is_host_skipped(const Topology& topology, std::string_view host);

}  // namespace cc::deploy
