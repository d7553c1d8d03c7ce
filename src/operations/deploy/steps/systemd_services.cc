#include "operations/deploy/steps/systemd_services.h"

#include <array>
#include <optional>

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/system/host_port.h"
#include "operations/deploy/files/cache.h"
#include "operations/deploy/files/database.h"
#include "operations/deploy/files/listen_address.h"
#include "operations/deploy/files/monitoring.h"
#include "operations/deploy/files/monitoring_tls.h"
#include "operations/deploy/files/node_service.h"
#include "operations/deploy/steps/errors.h"
#include "operations/deploy/steps/shell_script.h"
#include "operations/deploy/topology/sites.h"

namespace cc::deploy {
namespace {

constexpr std::string_view kSystemdUnitDir = "/etc/systemd/system/", kDefaultsDir = "/etc/default/";
constexpr std::string_view kBalancerUnit = "haproxy.service", kKeepalivedUnit = "keepalived.service";

// The service that reads a file, by the beginning of the file's path; the longest first.
constexpr std::array<std::pair<std::string_view, std::string_view>, 18> kUnitByPathPrefix{{
    {"/etc/default/prometheus-node-exporter", kNodeExporterUnitName},
    {"/etc/default/prometheus-postgres-exporter", kPostgresExporterUnitName},
    {"/etc/default/prometheus-redis-exporter", kRedisExporterUnitName},
    {"/etc/default/prometheus-alertmanager", kAlertmanagerUnitName},
    {"/etc/prometheus/alertmanager", kAlertmanagerUnitName},
    {"/etc/prometheus/tls/", ""},  // read for each new connection
    {"/etc/prometheus/", kPrometheusUnitName},
    {"/etc/default/prometheus", kPrometheusUnitName},
    {"/etc/grafana/", kGrafanaUnitName},
    {"/var/lib/grafana/", kGrafanaUnitName},
    {"/etc/haproxy/", kBalancerUnit},
    {"/etc/keepalived/", kKeepalivedUnit},
    {"/etc/redis/redis.conf", kCacheUnitName},
    {"/etc/redis/tls/redis", kCacheUnitName},
    {"/etc/redis/tls/sentinel", kSentinelUnitName},
    {"/etc/redis/sentinel.conf", kSentinelUnitName},
    {"/etc/postgresql/", kDatabaseUnitName},
    {"/etc/config-center/", kNodeUnitName},
}};

std::string http_ready_script(std::string_view address, Port port, std::string_view path) {
  return make_host_script(
      "readiness", "answers_http",
      {{"address", std::string(address)}, {"port", std::to_string(port)}, {"path", std::string(path)}});
}

// `login`: "USER:PASSWORD", only used with TLS.
std::string endpoint_ready_script(const Topology& topology, const Host& host, Port port, std::string_view path,
                                  const std::string& login = "") {
  if (!topology.security.tls.enabled) return http_ready_script(local_connect_address(host), port, path);
  return make_host_script("readiness", "answers_https",
                          {{"endpoint", format_host_and_port(local_connect_address(host), port)},
                           {"path", std::string(path)},
                           {"login", login}});
}

std::string redis_ready_script(const Topology& topology, const Host& host, Port port, const Secrets& secrets) {
  return make_host_script(
      "readiness", "redis_is_ready",
      redis_shell_variables(topology, secrets, port) + ShellVariables{{"address", local_connect_address(host)}});
}

// A hash of the configuration of a service. The part after '-' covers only what the service reads at start: its unit,
// its arguments and the release.
std::string service_fingerprint(const SystemdService& service, const RenderedFiles& files, std::string_view release) {
  std::string all_inputs(release), startup_inputs(release);
  for (const RenderedFile& file : files) {
    // The program may have changed this file itself, so it is not part of the hash.
    if (find_owning_systemd_unit(file.path) != service.unit_name || file.create_only) continue;
    const std::string entry = file.path + sha256_hex(file.content);
    all_inputs += entry;
    if (file.path.starts_with(kSystemdUnitDir) || file.path.starts_with(kDefaultsDir)) startup_inputs += entry;
  }
  return sha256_hex(all_inputs) + "-" + sha256_hex(startup_inputs);
}

ShellVariables service_variables(const SystemdService& service) {
  return {{"unit", service.unit_name},
          {"readiness_check", service.readiness_script},
          {"state_dir", std::string(kDeployStateDir)}};
}

}  // namespace

std::string find_owning_systemd_unit(std::string_view path) {
  if (path.starts_with(kSystemdUnitDir)) {
    const std::string_view name = path.substr(kSystemdUnitDir.size());
    return std::string(name.substr(0, name.find(".service"))) + ".service";
  }
  for (const auto& [prefix, unit] : kUnitByPathPrefix) {
    if (path.starts_with(prefix) && !path.starts_with(kPrometheusTargetsDir)) return std::string(unit);
  }
  return "";
}

std::vector<SystemdService> list_services(const Topology& topology, const Secrets& secrets) {
  using enum SystemdService::ReloadSupport;
  std::vector<SystemdService> services;
  const auto add = [&](std::string_view component, const std::string& host, std::string_view unit,
                       std::string readiness_script,
                       SystemdService::ReloadSupport reload_support = SystemdService::ReloadSupport::none) {
    const Site* site = find_site_by_host(topology, host);
    services.push_back({.component = std::string(component),
                        .host = host,
                        .unit_name = std::string(unit),
                        .readiness_script = std::move(readiness_script),
                        .reload_support = reload_support,
                        .site = site != nullptr ? site->name : ""});
  };
  if (const auto& database = topology.database) {
    for (const std::string& host : database_hosts(*database))
      add("database", host, kDatabaseUnitName,
          make_host_script("readiness", "database_is_ready", {{"port", std::to_string(database->port)}}), partial);
  }
  if (const auto& cache = topology.cache) {
    for (const std::string& host : cache_hosts(*cache))
      add("cache", host, kCacheUnitName, redis_ready_script(topology, topology.host(host), cache->port, secrets));
    for (const std::string& host : cache->sentinels)
      add("sentinel", host, kSentinelUnitName,
          redis_ready_script(topology, topology.host(host), cache->sentinel_port, secrets));
  }
  for (const Topology& site : split_topology_by_site(topology)) {
    for (const std::string& host : site.app.hosts) {
      add("app", host, kNodeUnitName,
          make_host_script("readiness", "node_is_ready",
                           {{"unit", std::string(kNodeUnitName)},
                            {"binary", std::string(kBinaryPath)},
                            {"port", std::to_string(topology.app.port)}}),
          partial);
    }
    if (const auto& balancer = site.load_balancer) {
      for (const std::string& host : balancer->hosts) {
        add("load_balancer", host, kBalancerUnit, http_ready_script("127.0.0.1", balancer->stats_port, "/alive"), full);
        if (!balancer->virtual_address.empty())
          add("load_balancer", host, kKeepalivedUnit,
              make_host_script("readiness", "unit_is_active", {{"unit", std::string(kKeepalivedUnit)}}), full);
      }
    }
  }
  if (const auto& exporters = topology.exporters) {
    for (const Host& host : topology.hosts) {
      add("exporters", host.name, kNodeExporterUnitName,
          endpoint_ready_script(topology, host, exporters->node_port, kDefaultMetricsPath));
      if (topology.runs_database(host.name))
        add("exporters", host.name, kPostgresExporterUnitName,
            endpoint_ready_script(topology, host, exporters->postgres_port, kDefaultMetricsPath));
      if (topology.runs_cache(host.name))
        add("exporters", host.name, kRedisExporterUnitName,
            endpoint_ready_script(topology, host, exporters->redis_port, kDefaultMetricsPath));
    }
  }
  const std::string login = fmt::format("{}:{}", kMonitoringUser, secrets.monitoring_password);
  if (const auto& alertmanager = topology.alertmanager)
    add("alertmanager", alertmanager->host, kAlertmanagerUnitName,
        endpoint_ready_script(topology, topology.host(alertmanager->host), alertmanager->port, "/-/ready", login),
        partial);
  if (const auto& prometheus = topology.prometheus)
    add("prometheus", prometheus->host, kPrometheusUnitName,
        endpoint_ready_script(topology, topology.host(prometheus->host), prometheus->port, "/-/ready", login), full);
  if (const auto& grafana = topology.grafana)
    add("grafana", grafana->host, kGrafanaUnitName,
        endpoint_ready_script(topology, topology.host(grafana->host), grafana->port, "/api/health"));
  return services;
}

std::string readiness_wait_script(const SystemdService& service) {
  return make_host_script("services", "wait_until_ready", service_variables(service));
}

Step make_ensure_running_step(const SystemdService& service, const RenderedFiles& files, std::string_view release_name,
                              const DeploymentRun& run) {
  const ShellVariables variables =
      service_variables(service) +
      ShellVariables{{"run_dir", run.state_dir()},
                     {"desired_fingerprint", service_fingerprint(service, files, release_name)},
                     {"can_reload", to_yes_no(service.reload_support == SystemdService::ReloadSupport::full)}};
  return {.host = service.host,
          .name = errors::StepService{.unit = service.unit_name},
          .check_script = make_host_script("services", "check_running", variables),
          .apply_script = make_host_script("services", "start_or_restart", variables),
          .undo_script = make_host_script("services", "stop_if_previously_inactive", variables),
          .post_undo_script = make_host_script("services", "restart_if_previously_active", variables),
          .needs_systemd = true};
}

std::optional<Step> make_reload_step(const SystemdService& service, const DeploymentRun& run) {
  if (service.reload_support == SystemdService::ReloadSupport::none) return std::nullopt;
  const ShellVariables variables = service_variables(service) + ShellVariables{{"run_dir", run.state_dir()}};
  return Step{.host = service.host,
              .name = errors::StepService{.unit = service.unit_name},
              .check_script = make_host_script("services", "check_reloaded", variables),
              .apply_script = make_host_script("services", "reload_service", variables),
              .needs_systemd = true};
}

Step make_stop_step(const SystemdService& service) {
  const ShellVariables variables = service_variables(service);
  return {.host = service.host,
          .name = errors::StepService{.unit = service.unit_name},
          .check_script = make_host_script("services", "check_stopped", variables),
          .apply_script = make_host_script("services", "stop_service", variables),
          .undo_script = make_host_script("services", "start_after_undo", variables),
          .needs_systemd = true};
}

}  // namespace cc::deploy
