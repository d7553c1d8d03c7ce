#include "operations/deploy/steps/install.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "operations/deploy/files/node_service.h"
#include "operations/deploy/steps/errors.h"
#include "operations/deploy/steps/install_grafana.h"
#include "operations/deploy/steps/local_repository.h"
#include "operations/deploy/steps/shell_script.h"
#include "operations/deploy/topology/sites.h"

namespace cc::deploy {
namespace {

Step install_packages_step(const Topology& topology, const Host& host) {
  const ShellVariables variables =
      apt_shell_variables(topology) +
      ShellVariables{{"packages", fmt::format("{}", fmt::join(required_packages(topology, host), " "))}};
  return {.host = host.name,
          .name = errors::StepPackages{},
          .check_script = make_host_script("install", "check_packages", variables),
          .apply_script = make_host_script("install", "install_packages", variables),
          .timeout = std::chrono::minutes(15)};
}

Step create_user_step(const Topology& topology, const Host& host) {
  const ShellVariables variables{{"service_dir", std::string(kInstallDir)}, {"data_dir", topology.app.data_dir}};
  return {.host = host.name,
          .name = errors::StepUser{},
          .check_script = make_host_script("install", "check_user", variables),
          .apply_script = make_host_script("install", "create_user", variables)};
}

}  // namespace

std::vector<std::string> required_packages(const Topology& topology, const Host& host) {
  if (const Site* site = find_site_by_host(topology, host.name))
    return required_packages(site_topology(topology, *site), host);
  std::vector<std::string> packages;
  const auto add_if = [&](bool is_needed, std::string_view package) {
    if (is_needed) packages.emplace_back(package);
  };
  add_if(topology.runs_database(host.name), "postgresql");
  add_if(topology.runs_database(host.name) && topology.exporters, "prometheus-postgres-exporter");
  add_if(topology.runs_cache(host.name), "redis-server");
  add_if(topology.runs_cache(host.name) && topology.exporters, "prometheus-redis-exporter");
  add_if(topology.runs_sentinel(host.name), "redis-sentinel");
  add_if(topology.runs_balancer(host.name), "haproxy");
  add_if(topology.runs_balancer(host.name) && !topology.load_balancer->virtual_address.empty(), "keepalived");
  add_if(topology.runs_prometheus(host.name), "prometheus");
  add_if(topology.runs_alertmanager(host.name), "prometheus-alertmanager");
  add_if(topology.exporters.has_value(), "prometheus-node-exporter");
  add_if(topology.security.tls.enabled, "openssl");
  return packages;
}

Stage make_install_stage(const Topology& topology) {
  Stage stage{.name = "install", .has_host_local_checks = true};
  for (const Host& host : topology.hosts) {
    if (!topology.packages_dir.empty()) stage.steps.push_back(make_local_apt_repository_step(topology, host));
    if (!required_packages(topology, host).empty()) stage.steps.push_back(install_packages_step(topology, host));
    if (is_host_listed(host.name, all_node_hosts(topology))) stage.steps.push_back(create_user_step(topology, host));
  }
  if (topology.grafana) stage.steps.push_back(make_grafana_install_step(topology));
  return stage;
}

}  // namespace cc::deploy
