#include "operations/deploy/files/monitoring.h"

#include <fmt/format.h>

#include "operations/deploy/files/database.h"
#include "operations/playground/component_group.h"

namespace cc::playground {
namespace {

// The job names are those of an installation, because the alert rules use them.
std::string render_scrape_job(std::string_view name, const std::vector<std::pair<std::string, std::string>>& targets) {
  std::string text = fmt::format("  - job_name: {}\n    static_configs:\n", name);
  for (const auto& [host, address] : targets)
    text += fmt::format("      - {{targets: ['{}'], labels: {{host: {}}}}}\n", address, host);
  return text;
}

std::vector<std::pair<std::string, std::string>> scrape_targets(const PlaygroundSpec& spec, std::string_view name,
                                                                unsigned count, std::string_view port) {
  std::vector<std::pair<std::string, std::string>> targets;
  for (unsigned number = 1; number <= count; ++number) {
    const std::string host = indexed_name(name, number);
    targets.emplace_back(host, spec.endpoint(fmt::format("{}.{}", host, port)));
  }
  return targets;
}

// Sentinels have no metrics of their own, so the Redis exporter queries them.
std::string render_sentinel_job(const PlaygroundSpec& spec) {
  std::string text = "  - job_name: sentinel\n    metrics_path: /scrape\n    static_configs:\n";
  for (unsigned number = 1; number <= kSentinelCount; ++number) {
    const std::string name = indexed_name("sentinel", number);
    text += fmt::format(
        "      - {{targets: ['{}'], labels: {{host: {}, instance: '{}', __param_target: 'rediss://{}'}}}}\n",
        spec.endpoint("redis1.exporter"), name, spec.endpoint(name), spec.endpoint(name));
  }
  return text;
}

std::string render_prometheus_config(const PlaygroundSpec& spec) {
  std::string text = fmt::format(
      "global:\n"
      "  scrape_interval: 5s\n"
      "  evaluation_interval: 5s\n"
      "  external_labels: {{installation: playground}}\n"
      "rule_files: ['rules/*.rules.yml']\n"
      "alerting:\n"
      "  alertmanagers:\n"
      "    - static_configs:\n"
      "        - targets: ['{}']\n"
      "scrape_configs:\n",
      spec.endpoint("alertmanager"));
  text += render_scrape_job("config-center", scrape_targets(spec, "node", spec.layout.node_count, "metrics"));
  text += render_scrape_job("haproxy", scrape_targets(spec, "haproxy", kBalancerCount, "statistics"));
  if (spec.programs.contains("prometheus-postgres-exporter"))
    text += render_scrape_job("postgres", scrape_targets(spec, "postgres", kDatabaseCount, "exporter"));
  if (spec.programs.contains("prometheus-redis-exporter")) {
    text += render_scrape_job("redis", scrape_targets(spec, "redis", kCacheCount, "exporter"));
    text += render_sentinel_job(spec);
  }
  if (spec.programs.contains("prometheus-node-exporter"))
    text += render_scrape_job("node", {{"machine", spec.endpoint("machine-exporter")}});
  text += render_scrape_job("prometheus", {{"prometheus", spec.endpoint("prometheus")}});
  text += render_scrape_job("alertmanager", {{"alertmanager", spec.endpoint("alertmanager")}});
  if (spec.programs.contains("grafana-server"))
    text += render_scrape_job("grafana", {{"grafana", spec.endpoint("grafana")}});
  return text;
}

void add_prometheus(ComponentGroup& group, const PlaygroundSpec& spec) {
  const Path directory = spec.directory / "prometheus";
  for (deploy::TextFile& rules : deploy::render_alert_rules({}, {.base_url = "https://" + spec.endpoint("haproxy1")}))
    group.files.push_back({.path = directory / "rules" / rules.name, .content = std::move(rules.content)});
  group.files.push_back({.path = directory / "prometheus.yml", .content = render_prometheus_config(spec)});
  group.components.push_back(
      {.name = "prometheus",
       .arguments = {spec.programs.path("prometheus"),
                     fmt::format("--config.file={}/prometheus.yml", directory.string()),
                     fmt::format("--storage.tsdb.path={}/data", directory.string()), "--storage.tsdb.retention.time=2d",
                     "--web.listen-address=" + spec.endpoint("prometheus")},
       .working_dir = directory,
       .port = spec.port("prometheus"),
       .readiness_probe = HttpProbe{spec.port("prometheus"), "/-/ready"}});
}

void add_alertmanager(ComponentGroup& group, const PlaygroundSpec& spec) {
  const Path directory = spec.directory / "alertmanager";
  // Users may edit this file. Without receivers, alerts are shown only on Alertmanager's page.
  group.files.push_back(
      {.path = directory / "alertmanager.yml", .content = deploy::render_alertmanager_config({}), .create_only = true});
  group.components.push_back(
      {.name = "alertmanager",
       .arguments = {spec.programs.path("prometheus-alertmanager"),
                     fmt::format("--config.file={}/alertmanager.yml", directory.string()),
                     fmt::format("--storage.path={}/data", directory.string()),
                     // A single instance: it does not look for cluster peers.
                     "--cluster.listen-address=", "--web.listen-address=" + spec.endpoint("alertmanager")},
       .working_dir = directory,
       .port = spec.port("alertmanager"),
       .readiness_probe = HttpProbe{spec.port("alertmanager"), "/-/ready"}});
}

void add_exporter(ComponentGroup& group, const PlaygroundSpec& spec, const std::string& program,
                  const std::string& name, const std::string& port, const std::string& flag,
                  std::map<std::string, std::string> environment, std::vector<std::string> depends_on) {
  if (!spec.programs.contains(program)) return;
  group.components.push_back({.name = name,
                              .arguments = {spec.programs.path(program), flag + "=" + spec.endpoint(port)},
                              .environment = std::move(environment),
                              .working_dir = spec.directory / name,
                              .depends_on = std::move(depends_on),
                              .port = spec.port(port),
                              .readiness_probe = TcpProbe{spec.port(port)}});
}

void add_exporters(ComponentGroup& group, const PlaygroundSpec& spec) {
  add_exporter(group, spec, "prometheus-node-exporter", "machine-exporter", "machine-exporter", "--web.listen-address",
               {}, {});
  for (unsigned number = 1; number <= kDatabaseCount; ++number) {
    const std::string server = indexed_name("postgres", number);
    add_exporter(group, spec, "prometheus-postgres-exporter", server + "-exporter", server + ".exporter",
                 "--web.listen-address",
                 {{"DATA_SOURCE_NAME", fmt::format("postgresql://{}:{}@{}/postgres?sslmode=verify-full&sslrootcert={}",
                                                   deploy::kPostgresExporterRole, spec.secrets.database_password,
                                                   spec.endpoint(server), spec.ca_file().string())}},
                 {server});
  }
  for (unsigned number = 1; number <= kCacheCount; ++number) {
    const std::string server = indexed_name("redis", number);
    add_exporter(group, spec, "prometheus-redis-exporter", server + "-exporter", server + ".exporter",
                 "-web.listen-address",
                 {{"REDIS_ADDR", "rediss://" + spec.endpoint(server)},
                  {"REDIS_PASSWORD", spec.secrets.cache_password},
                  {"REDIS_EXPORTER_TLS_CA_CERT_FILE", spec.ca_file().string()}},
                 {server});
  }
}

void add_grafana(ComponentGroup& group, const PlaygroundSpec& spec) {
  if (!spec.programs.contains("grafana-server")) return;
  const Path directory = spec.directory / "grafana";
  group.files.push_back({.path = directory / "provisioning/datasources/playground.yml",
                         .content = deploy::render_grafana_datasources({}, "http://" + spec.endpoint("prometheus"),
                                                                       "http://" + spec.endpoint("alertmanager"))});
  group.files.push_back({.path = directory / "provisioning/dashboards/playground.yml",
                         .content = deploy::render_grafana_dashboard_provider((directory / "dashboards").string())});
  for (deploy::TextFile& dashboard : deploy::render_dashboards({}))
    group.files.push_back({.path = directory / "dashboards" / dashboard.name, .content = std::move(dashboard.content)});
  group.components.push_back({.name = "grafana",
                              .arguments = {spec.programs.path("grafana-server"), "--homepath", "/usr/share/grafana"},
                              .environment = {{"GF_SERVER_HTTP_ADDR", "127.0.0.1"},
                                              {"GF_SERVER_HTTP_PORT", std::to_string(spec.port("grafana"))},
                                              {"GF_PATHS_DATA", (directory / "data").string()},
                                              {"GF_PATHS_LOGS", (directory / "log").string()},
                                              {"GF_PATHS_PLUGINS", (directory / "plugins").string()},
                                              {"GF_PATHS_PROVISIONING", (directory / "provisioning").string()},
                                              {"GF_SECURITY_ADMIN_PASSWORD", spec.secrets.grafana_admin_password},
                                              {"GF_ANALYTICS_REPORTING_ENABLED", "false"},
                                              {"GF_ANALYTICS_CHECK_FOR_UPDATES", "false"}},
                              .working_dir = directory,
                              .port = spec.port("grafana"),
                              .readiness_probe = HttpProbe{spec.port("grafana"), "/api/health"}});
}

}  // namespace

ComponentGroup make_monitoring_components(const PlaygroundSpec& spec) {
  ComponentGroup group;
  add_prometheus(group, spec);
  add_alertmanager(group, spec);
  add_exporters(group, spec);
  add_grafana(group, spec);
  return group;
}

}  // namespace cc::playground
