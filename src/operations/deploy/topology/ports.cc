#include "operations/deploy/topology/ports.h"

#include <limits>

#include <fmt/format.h>

#include "base/text/text.h"
#include "operations/deploy/topology/errors.h"
#include "operations/deploy/topology/sites.h"

namespace cc::deploy {
namespace {

// 0 if it is not set, or invalid, which the node's own check reports.
Port port_setting(const AppSpec& app, const std::string& name) {
  const auto configured = app.settings.find(name);
  if (configured == app.settings.end()) return 0;
  const std::uint64_t port = parse_uint(configured->second, name).value_or(0);
  return port <= std::numeric_limits<Port>::max() ? static_cast<Port>(port) : Port{0};
}

}  // namespace

bool serves_nacos(const AppSpec& app) {
  const auto configured = app.settings.find("protocols.nacos");
  return configured == app.settings.end() || configured->second != "false";
}

Port nacos_grpc_port(Port http_port) {
  const int port = http_port + 1000;
  return port <= std::numeric_limits<Port>::max() ? static_cast<Port>(port) : Port{0};
}

std::vector<ProtocolPort> protocol_ports(const AppSpec& app) {
  const Port configured = port_setting(app, "protocols.nacos_grpc_port");
  const Port nacos = configured != 0 ? configured : nacos_grpc_port(app.port);
  std::vector<ProtocolPort> ports{
      {.name = "nacos", .display_name = "Nacos", .is_grpc = true, .port = serves_nacos(app) ? nacos : Port{0}},
      {.name = "apollo", .display_name = "Apollo", .port = port_setting(app, "protocols.apollo_port")},
      {.name = "spring", .display_name = "Spring", .port = port_setting(app, "protocols.spring_port")}};
  std::erase_if(ports, [](const ProtocolPort& entry) { return entry.port == 0; });
  return ports;
}

std::vector<FrontendPort> frontend_ports(const Topology& topology) {
  if (!topology.load_balancer) return {};
  const LoadBalancerSpec& balancer = *topology.load_balancer;
  const TlsSpec& tls = topology.security.tls;
  std::vector<FrontendPort> ports;
  for (const ProtocolPort& backend : protocol_ports(topology.app)) {
    if (backend.is_grpc) {
      if (tls.enabled)
        ports.push_back({.backend = backend,
                         .port = nacos_grpc_port(balancer.tls_port),
                         .uses_tls = true,
                         .yaml_path = "load_balancer.tls_port"});
      if (tls.serves_plain_http())
        ports.push_back(
            {.backend = backend, .port = nacos_grpc_port(balancer.port), .yaml_path = "load_balancer.port"});
    } else {
      const Port configured = backend.name == "apollo" ? balancer.apollo_port : balancer.spring_port;
      ports.push_back({.backend = backend,
                       .port = configured != 0 ? configured : backend.port,
                       .uses_tls = !tls.serves_plain_http(),
                       .yaml_path = fmt::format("load_balancer.{}_port", backend.name)});
    }
  }
  return ports;
}

std::vector<PortAssignment> host_ports(const Topology& topology, std::string_view host) {
  if (const Site* site = find_site_by_host(topology, host)) return host_ports(site_topology(topology, *site), host);
  std::vector<PortAssignment> ports;
  const auto add = [&](Port port, const MessageArg& service, std::string_view yaml_path,
                       bool is_client_facing = false) {
    const bool is_site_setting = !topology.app.site.empty() && yaml_path.starts_with("load_balancer.");
    ports.push_back(
        {.port = port,
         .service_name = service,
         .yaml_path = fmt::format("{}.{}", is_site_setting ? "sites." + topology.app.site : "components", yaml_path),
         .is_client_facing = is_client_facing});
  };
  // Before the load balancers, so that a conflict names their setting.
  if (const AppSpec& app = topology.app; is_host_listed(host, app.hosts)) {
    add(app.port, errors::PortOfNode{}, "app.port", true);
    for (const ProtocolPort& entry : protocol_ports(app))
      add(entry.port, errors::PortOfNodeProtocol{.product = entry.display_name}, "app.settings", true);
    add(app.raft_port, errors::PortOfRaft{}, "app.raft_port");
    add(app.metrics_port, errors::PortOfMetrics{}, "app.metrics_port");
  }
  if (const auto& balancer = topology.load_balancer; topology.runs_balancer(host)) {
    if (topology.security.tls.enabled)
      add(balancer->tls_port, errors::PortOfBalancerTls{}, "load_balancer.tls_port", true);
    add(balancer->port, errors::PortOfBalancer{}, "load_balancer.port", true);
    for (const FrontendPort& entry : frontend_ports(topology))
      add(entry.port, errors::PortOfBalancerProtocol{.product = entry.backend.display_name}, entry.yaml_path, true);
    add(balancer->stats_port, errors::PortOfBalancerStatistics{}, "load_balancer.stats_port");
  }
  const bool has_database = topology.runs_database(host), has_cache = topology.runs_cache(host);
  if (has_database) add(topology.database->port, "PostgreSQL", "database.port");
  if (has_cache) add(topology.cache->port, "Redis", "cache.port");
  if (topology.runs_sentinel(host)) add(topology.cache->sentinel_port, "Sentinel", "cache.sentinel_port");
  if (topology.runs_prometheus(host)) add(topology.prometheus->port, "Prometheus", "prometheus.port");
  if (topology.runs_alertmanager(host)) add(topology.alertmanager->port, "Alertmanager", "alertmanager.port");
  if (topology.runs_grafana(host)) add(topology.grafana->port, "Grafana", "grafana.port");
  if (const auto& exporters = topology.exporters) {
    add(exporters->node_port, errors::PortOfHostExporter{}, "exporters.node_port");
    if (has_database) add(exporters->postgres_port, errors::PortOfPostgresqlExporter{}, "exporters.postgres_port");
    if (has_cache) add(exporters->redis_port, errors::PortOfRedisExporter{}, "exporters.redis_port");
  }
  return ports;
}

}  // namespace cc::deploy
