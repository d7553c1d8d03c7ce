#include <fmt/format.h>

#include "operations/deploy/files/haproxy_config.h"
#include "operations/deploy/files/load_balancer.h"
#include "operations/deploy/topology/ports.h"
#include "operations/playground/component_group.h"

namespace cc::playground {
namespace {

deploy::Balancing balancing_of(const Site& site, const std::string& name, const Path& folder) {
  const auto bind = [&](Port port, bool is_grpc) {
    return fmt::format("bind 127.0.0.1:{} {}", port,
                       deploy::tls_bind_arguments("crt " + (folder / "host.pem").string(), is_grpc));
  };
  deploy::Balancing balancing{
      .https_bind = bind(site.port(name), false),
      .server_defaults = fmt::format("ssl verify required ca-file {}", (folder / "ca.pem").string()),
      .is_first = true};
  deploy::ProtocolBalancing nacos{
      .name = "nacos", .is_grpc = true, .binds = {bind(deploy::nacos_port_for(site.port(name)), true)}};
  for (unsigned number = 1; number <= site.layout.nodes; ++number) {
    const std::string node = numbered("node", number);
    balancing.nodes.push_back(
        {.name = node, .address = "127.0.0.1", .port = site.port(node), .certificate_name = "localhost"});
    nacos.node_ports.push_back(deploy::nacos_port_for(site.port(node)));
  }
  balancing.protocols.push_back(std::move(nacos));
  return balancing;
}

std::string settings(const Site& site, const std::string& name, const Path& folder) {
  return fmt::format(
      R"(global
    log stdout format raw local0 notice
    # A low limit, which is permitted on any machine.
    fd-hard-limit 4000
    nbthread 1
{tls_options}
{balancing}
frontend statistics
    bind {statistics}
    no log
    http-request use-service prometheus-exporter if {{ path {metrics} }}
    # The playground waits for this. An open port is not enough: after a slow start, all nodes count as down at first.
    use_backend {backend} if {{ path /readyz }}
    stats enable
    stats uri {page}
    stats refresh 10s
)",
      fmt::arg("tls_options", deploy::balancing_tls_options()),
      fmt::arg("balancing", deploy::balancing_text(balancing_of(site, name, folder))),
      fmt::arg("statistics", site.address(name + ".statistics")), fmt::arg("metrics", deploy::kBalancerMetricsPath),
      fmt::arg("page", deploy::kStatisticsPath), fmt::arg("backend", deploy::kBalancerBackend));
}

}  // namespace

ComponentGroup load_balancers(const Site& site) {
  ComponentGroup part;
  for (unsigned number = 1; number <= kBalancers; ++number) {
    const std::string name = numbered("haproxy", number);
    const Path folder = site.folder / name, file = folder / "haproxy.cfg";
    part.files.push_back({.path = file, .content = settings(site, name, folder)});
    add_certificate(part.files, site, folder);
    Component balancer{.name = name,
                       .arguments = {site.programs.path("haproxy"), "-db", "-f", file.string()},
                       .folder = folder,
                       .port = site.port(name),
                       .readiness = HttpReady{site.port(name + ".statistics"), "/readyz"}};
    for (unsigned node = 1; node <= site.layout.nodes; ++node)
      balancer.needs.push_back(numbered("node", node));
    part.components.push_back(std::move(balancer));
  }
  return part;
}

}  // namespace cc::playground
