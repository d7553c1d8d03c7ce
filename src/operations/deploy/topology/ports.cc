#include "operations/deploy/topology/ports.h"

#include <limits>

#include <fmt/format.h>

#include "base/text/text.h"
#include "operations/deploy/files/cache.h"
#include "operations/deploy/files/database.h"
#include "operations/deploy/topology/errors.h"
#include "operations/deploy/topology/sites.h"

namespace cc::deploy {
namespace {

// 0 if it is not set, or invalid, which the node's own check reports.
Port port_in_settings(const NodeService& app, const std::string& name) {
  const auto given = app.settings.find(name);
  if (given == app.settings.end()) return 0;
  const std::uint64_t port = parse_uint(given->second, name).value_or(0);
  return port <= std::numeric_limits<Port>::max() ? static_cast<Port>(port) : Port{0};
}

}  // namespace

bool serves_nacos(const NodeService& app) {
  const auto given = app.settings.find("protocols.nacos");
  return given == app.settings.end() || given->second != "false";
}

Port nacos_port_for(Port http_port) {
  const int port = http_port + 1000;
  return port <= std::numeric_limits<Port>::max() ? static_cast<Port>(port) : Port{0};
}

std::vector<ProtocolPort> protocol_ports(const NodeService& app) {
  const Port given = port_in_settings(app, "protocols.nacos_grpc_port");
  const Port nacos = given != 0 ? given : nacos_port_for(app.port);
  std::vector<ProtocolPort> all{
      {.name = "nacos", .product = "Nacos", .is_grpc = true, .port = serves_nacos(app) ? nacos : Port{0}},
      {.name = "apollo", .product = "Apollo", .port = port_in_settings(app, "protocols.apollo_port")},
      {.name = "spring", .product = "Spring", .port = port_in_settings(app, "protocols.spring_port")}};
  std::erase_if(all, [](const ProtocolPort& each) { return each.port == 0; });
  return all;
}

std::vector<BalancedPort> balanced_ports(const Topology& topology) {
  if (!topology.load_balancer) return {};
  const LoadBalancer& balancer = *topology.load_balancer;
  const Tls& tls = topology.security.tls;
  std::vector<BalancedPort> all;
  for (const ProtocolPort& to : protocol_ports(topology.app)) {
    if (to.is_grpc) {
      if (tls.enabled)
        all.push_back(
            {.to = to, .port = nacos_port_for(balancer.tls_port), .tls = true, .place = "load_balancer.tls_port"});
      if (tls.serves_plain_http())
        all.push_back({.to = to, .port = nacos_port_for(balancer.port), .place = "load_balancer.port"});
    } else {
      const Port given = to.name == "apollo" ? balancer.apollo_port : balancer.spring_port;
      all.push_back({.to = to,
                     .port = given != 0 ? given : to.port,
                     .tls = !tls.serves_plain_http(),
                     .place = fmt::format("load_balancer.{}_port", to.name)});
    }
  }
  return all;
}

std::vector<TakenPort> ports_of(const Topology& topology, std::string_view host) {
  if (const Site* site = site_of(topology, host)) return ports_of(site_topology(topology, *site), host);
  std::vector<TakenPort> all;
  const auto take = [&](Port port, const ErrorValue& owner, std::string_view place, bool for_clients = false) {
    const bool of_site = !topology.app.site.empty() && place.starts_with("load_balancer.");
    all.push_back({.port = port,
                   .owner = owner,
                   .place = fmt::format("{}.{}", of_site ? "sites." + topology.app.site : "components", place),
                   .for_clients = for_clients});
  };
  // Before the load balancers, so that a conflict names their setting.
  if (const NodeService& app = topology.app; is_among(host, app.hosts)) {
    take(app.port, errors::PortOfNode{}, "app.port", true);
    for (const ProtocolPort& each : protocol_ports(app))
      take(each.port, errors::PortOfNodeProtocol{.product = each.product}, "app.settings", true);
    take(app.raft_port, errors::PortOfRaft{}, "app.raft_port");
    take(app.metrics_port, errors::PortOfMetrics{}, "app.metrics_port");
  }
  if (const auto& balancer = topology.load_balancer; balancer && is_among(host, balancer->hosts)) {
    if (topology.security.tls.enabled)
      take(balancer->tls_port, errors::PortOfBalancerTls{}, "load_balancer.tls_port", true);
    take(balancer->port, errors::PortOfBalancer{}, "load_balancer.port", true);
    for (const BalancedPort& each : balanced_ports(topology))
      take(each.port, errors::PortOfBalancerProtocol{.product = each.to.product}, each.place, true);
    take(balancer->stats_port, errors::PortOfBalancerStatistics{}, "load_balancer.stats_port");
  }
  const auto& database = topology.database;
  const bool has_database = database && is_among(host, hosts_of(*database));
  if (has_database) take(database->port, "PostgreSQL", "database.port");
  const auto& cache = topology.cache;
  const bool has_cache = cache && is_among(host, hosts_of(*cache));
  if (has_cache) take(cache->port, "Redis", "cache.port");
  if (cache && is_among(host, cache->sentinels)) take(cache->sentinel_port, "Sentinel", "cache.sentinel_port");
  if (const auto& prometheus = topology.prometheus; prometheus && host == prometheus->host)
    take(prometheus->port, "Prometheus", "prometheus.port");
  if (const auto& alertmanager = topology.alertmanager; alertmanager && host == alertmanager->host)
    take(alertmanager->port, "Alertmanager", "alertmanager.port");
  if (const auto& grafana = topology.grafana; grafana && host == grafana->host)
    take(grafana->port, "Grafana", "grafana.port");
  if (const auto& exporters = topology.exporters) {
    take(exporters->node_port, errors::PortOfHostExporter{}, "exporters.node_port");
    if (has_database) take(exporters->postgres_port, errors::PortOfPostgresqlExporter{}, "exporters.postgres_port");
    if (has_cache) take(exporters->redis_port, errors::PortOfRedisExporter{}, "exporters.redis_port");
  }
  return all;
}

}  // namespace cc::deploy
