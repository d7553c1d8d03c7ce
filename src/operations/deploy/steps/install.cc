#include "operations/deploy/steps/install.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "operations/deploy/files/cache.h"
#include "operations/deploy/files/database.h"
#include "operations/deploy/files/node_service.h"
#include "operations/deploy/steps/errors.h"
#include "operations/deploy/steps/install_grafana.h"
#include "operations/deploy/steps/package_files.h"
#include "operations/deploy/steps/shell_script.h"
#include "operations/deploy/topology/sites.h"

namespace cc::deploy {
namespace {

Step packages_step(const Topology& topology, const Host& host) {
  const ShellVariables variables =
      apt_variables(topology) +
      ShellVariables{{"packages", fmt::format("{}", fmt::join(packages_of(topology, host), " "))}};
  return {.host = host.name,
          .name = errors::StepPackages{},
          .check = host_script("install", "check_packages", variables),
          .action = host_script("install", "install_packages", variables),
          .undo = "",
          .timeout = std::chrono::minutes(15)};
}

Step user_step(const Topology& topology, const Host& host) {
  const ShellVariables variables{{"service_folder", std::string(kServiceFolder)}, {"data", topology.app.data_dir}};
  return {.host = host.name,
          .name = errors::StepUser{},
          .check = host_script("install", "check_user", variables),
          .action = host_script("install", "create_user", variables),
          .undo = ""};
}

}  // namespace

std::vector<std::string> packages_of(const Topology& topology, const Host& host) {
  if (const Site* site = site_of(topology, host.name)) return packages_of(site_topology(topology, *site), host);
  std::vector<std::string> packages;
  const auto add_if = [&](bool has, std::string_view package) {
    if (has) packages.emplace_back(package);
  };
  if (const auto& database = topology.database) {
    const bool has = is_among(host.name, hosts_of(*database));
    add_if(has, "postgresql");
    add_if(has && topology.exporters, "prometheus-postgres-exporter");
  }
  if (const auto& cache = topology.cache) {
    const bool has = is_among(host.name, hosts_of(*cache));
    add_if(has, "redis-server");
    add_if(has && topology.exporters, "prometheus-redis-exporter");
    add_if(is_among(host.name, cache->sentinels), "redis-sentinel");
  }
  if (const auto& balancer = topology.load_balancer) {
    const bool has = is_among(host.name, balancer->hosts);
    add_if(has, "haproxy");
    add_if(has && !balancer->virtual_address.empty(), "keepalived");
  }
  add_if(topology.prometheus && topology.prometheus->host == host.name, "prometheus");
  add_if(topology.alertmanager && topology.alertmanager->host == host.name, "prometheus-alertmanager");
  add_if(topology.exporters.has_value(), "prometheus-node-exporter");
  add_if(topology.security.tls.enabled, "openssl");
  return packages;
}

Stage install_stage(const Topology& topology) {
  Stage stage{.name = "install", .is_local = true};
  for (const Host& host : topology.hosts) {
    if (!topology.packages.empty()) stage.steps.push_back(package_files_step(topology, host));
    if (!packages_of(topology, host).empty()) stage.steps.push_back(packages_step(topology, host));
    if (is_among(host.name, all_nodes(topology))) stage.steps.push_back(user_step(topology, host));
  }
  if (topology.grafana) stage.steps.push_back(grafana_step(topology));
  return stage;
}

}  // namespace cc::deploy
