#include <fmt/format.h>

#include "operations/deploy/files/haproxy_config.h"
#include "operations/deploy/files/load_balancer.h"
#include "operations/deploy/topology/ports.h"
#include "operations/playground/component_group.h"

namespace cc::playground {
namespace {

deploy::HaproxyConfig make_haproxy_config(const PlaygroundSpec& spec, const std::string& name, const Path& directory) {
  const auto bind = [&](Port port, bool is_grpc) {
    return fmt::format("bind 127.0.0.1:{} {}", port,
                       deploy::tls_bind_arguments("crt " + (directory / "host.pem").string(), is_grpc));
  };
  deploy::HaproxyConfig config{
      .https_bind = bind(spec.port(name), false),
      .default_server_arguments = fmt::format("ssl verify required ca-file {}", (directory / "ca.pem").string()),
      .is_edge_proxy = true,
      .fallback = deploy::HaproxyConfig::Fallback::all_nodes};
  deploy::HaproxyProtocol nacos{
      .name = "nacos", .is_grpc = true, .bind_lines = {bind(deploy::nacos_grpc_port(spec.port(name)), true)}};
  for (unsigned number = 1; number <= spec.layout.node_count; ++number) {
    const std::string node = indexed_name("node", number);
    config.nodes.push_back(
        {.name = node, .address = "127.0.0.1", .port = spec.port(node), .certificate_name = "localhost"});
    nacos.node_ports.push_back(deploy::nacos_grpc_port(spec.port(node)));
  }
  config.protocols.push_back(std::move(nacos));
  return config;
}

std::string render_haproxy_config(const PlaygroundSpec& spec, const std::string& name, const Path& directory) {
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
    # The playground waits for this. An open port does not show that the nodes can be reached.
    use_backend {backend} if {{ path /readyz }}
    stats enable
    stats uri {page}
    stats refresh 10s
)",
      fmt::arg("tls_options", deploy::haproxy_tls_options()),
      fmt::arg("balancing", deploy::render_haproxy_sections(make_haproxy_config(spec, name, directory))),
      fmt::arg("statistics", spec.endpoint(name + ".statistics")), fmt::arg("metrics", deploy::kBalancerMetricsPath),
      fmt::arg("page", deploy::kBalancerStatsPath), fmt::arg("backend", deploy::kBalancerBackendName));
}

}  // namespace

ComponentGroup make_load_balancer_components(const PlaygroundSpec& spec) {
  ComponentGroup group;
  for (unsigned number = 1; number <= kBalancerCount; ++number) {
    const std::string name = indexed_name("haproxy", number);
    const Path directory = spec.directory / name, file = directory / "haproxy.cfg";
    group.files.push_back({.path = file, .content = render_haproxy_config(spec, name, directory)});
    add_certificate_files(group.files, spec, directory);
    Component balancer{.name = name,
                       .arguments = {spec.programs.path("haproxy"), "-db", "-f", file.string()},
                       .working_dir = directory,
                       .port = spec.port(name),
                       .readiness_probe = HttpProbe{spec.port(name + ".statistics"), "/readyz"}};
    for (unsigned node = 1; node <= spec.layout.node_count; ++node)
      balancer.depends_on.push_back(indexed_name("node", node));
    group.components.push_back(std::move(balancer));
  }
  return group;
}

}  // namespace cc::playground
