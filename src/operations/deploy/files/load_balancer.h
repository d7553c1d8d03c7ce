// What other parts of a deployment need to monitor the load balancer and to take nodes out of it: names in the files of
// render_load_balancer_files(). HAProxy lists a node under the name of its host.
#pragma once

#include <string>
#include <string_view>

#include "operations/deploy/topology/topology.h"

namespace cc::deploy {

inline constexpr std::string_view kBalancerBackendName = "nodes";
// HAProxy's runtime API, for root and haproxy.
inline constexpr std::string_view kBalancerAdminSocketPath = "/run/haproxy/admin.sock";
inline constexpr std::string_view kBalancerStatsPath = "/stats", kBalancerStatsUser = "admin";  // on stats_port
inline constexpr std::string_view kBalancerMetricsPath = "/metrics";  // on the same port, without login

// Whether load balancers send client addresses to the nodes with the PROXY protocol. The nodes must know the IP
// addresses of the load balancers: from their hosts, or, if these have names, from the setting server.trusted_proxies.
bool uses_proxy_protocol(const Topology& topology);

// The URL of a load balancer at that address, and that of a node: "https://10.0.0.10", "https://10.0.0.21:8848".
std::string balancer_url(const Topology& topology, std::string_view address);
std::string node_url(const Topology& topology, const Host& host);

}  // namespace cc::deploy
