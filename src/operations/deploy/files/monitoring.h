// What other parts of a deployment need to know about monitoring: names and paths of Debian's packages.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "operations/deploy/files/rendered_files.h"

namespace cc::deploy {

// The parts of render_monitoring_files().
RenderedFiles render_prometheus_files(const Topology& topology, const Host& host);
RenderedFiles render_alertmanager_files(const Topology& topology, const Host& host);
RenderedFiles render_exporter_files(const Topology& topology, const Secrets& secrets, const Host& host);
RenderedFiles render_grafana_files(const Topology& topology, const Secrets& secrets, const Host& host);

// Files that are the same on hosts, in containers and in a playground.
struct TextFile {
  std::string name, content;
};
// What the product's rules need to know about an installation.
struct AlertRuleSettings {
  std::string base_url;            // Where the nodes serve the runbooks: "https://10.0.0.10:443".
  std::string runbook_mirror_url;  // An optional copy of the runbooks that works without the nodes.
  std::chrono::seconds backup_interval = std::chrono::days(1);  // the longest time between two scheduled backups
};
// Returns the host name by which users reach the installation, if it has one.
std::optional<std::string> public_hostname(const Topology& topology);
std::chrono::seconds max_backup_interval(const AppSpec& app);
// These return the built-in rules ("data.rules.yml") and dashboards ("nodes.json"), plus those of the topology.
std::vector<TextFile> render_alert_rules(const MonitoringSpec& monitoring, const AlertRuleSettings& settings);
std::vector<TextFile> render_dashboards(const MonitoringSpec& monitoring);
// alertmanager.yml. Without receivers in the topology it is a template, which the operator edits.
std::string render_alertmanager_config(const MonitoringSpec& monitoring);
// These render Grafana's provisioning files.
std::string render_grafana_dashboard_provider(std::string_view directory);
// A data source with an empty URL is omitted. `ca_certificate` and `password`, if set, enable TLS and login for both.
std::string render_grafana_datasources(const MonitoringSpec& monitoring, const std::string& prometheus_url,
                                       const std::string& alertmanager_url, std::string_view ca_certificate = "",
                                       std::string_view password = "");

// The path of the nodes' metrics.
inline constexpr std::string_view kDefaultMetricsPath = "/metrics";
std::string metrics_path(const AppSpec& app);

inline constexpr std::string_view kPrometheusUnitName = "prometheus.service";  // reads its files again on reload
inline constexpr std::string_view kAlertmanagerUnitName = "prometheus-alertmanager.service";
inline constexpr std::string_view kGrafanaUnitName = "grafana-server.service";
inline constexpr std::string_view kNodeExporterUnitName = "prometheus-node-exporter.service";
inline constexpr std::string_view kPostgresExporterUnitName = "prometheus-postgres-exporter.service";
inline constexpr std::string_view kRedisExporterUnitName = "prometheus-redis-exporter.service";

// Files in this directory contain the monitored targets. Prometheus reads them again when they change, so a new host
// requires neither a restart nor a reload.
inline constexpr std::string_view kPrometheusTargetsDir = "/etc/prometheus/targets/";
inline constexpr std::string_view kPrometheusRulesDir = "/etc/prometheus/rules/";
inline constexpr std::string_view kRunbooksPath = "/etc/prometheus/pages/runbooks.html";
inline constexpr std::string_view kPrometheusUserConfigDir = "/etc/prometheus/custom.d/";  // for the operator's files
inline constexpr std::string_view kGrafanaDashboardsDir = "/var/lib/grafana/dashboards/config-center";

}  // namespace cc::deploy
