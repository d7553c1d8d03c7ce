// What other parts of a deployment need to know about monitoring: names and paths of Debian's packages.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "operations/deploy/files/rendered_files.h"

namespace cc::deploy {

// The parts of monitoring_files().
RenderedFiles prometheus_files(const Topology& topology, const Host& host);
RenderedFiles alertmanager_files(const Topology& topology, const Host& host);
RenderedFiles exporter_files(const Topology& topology, const Secrets& secrets, const Host& host);
RenderedFiles grafana_files(const Topology& topology, const Secrets& secrets, const Host& host);

// Files that are the same on hosts, in containers and in a playground.
struct NamedText {
  std::string name, text;  // name of the file, and its content
};
// What the product's rules need to know about an installation.
struct RuleSettings {
  std::string url;           // at which the nodes serve the runbooks: "https://10.0.0.10:443"
  std::string runbook_copy;  // URL of a page with all runbooks that needs no node; empty: none
  std::chrono::seconds backup_interval = std::chrono::days(1);  // the longest time between two scheduled backups
};
std::optional<std::string> public_name(const Topology& topology);  // by which people call the installation
std::chrono::seconds backup_interval(const NodeService& app);
// "data.rules.yml": the product's, the topology's
std::vector<NamedText> rule_texts(const Monitoring& monitoring, const RuleSettings& settings);
std::vector<NamedText> dashboard_texts(const Monitoring& monitoring);  // "nodes.json": likewise
// alertmanager.yml. Without receivers in the topology it is a template, which the operator edits.
std::string alertmanager_text(const Monitoring& monitoring);
// Provisioning of Grafana: the folder of the dashboards, and the data sources. An empty address means no data source.
std::string dashboard_provider(std::string_view folder);
// `authority`, `password`: TLS and login for both data sources; empty: without.
std::string data_sources(const Monitoring& monitoring, const std::string& prometheus, const std::string& alertmanager,
                         std::string_view authority = "", std::string_view password = "");

// The path of the nodes' metrics.
inline constexpr std::string_view kUsualMetricsPath = "/metrics";
std::string metrics_path(const NodeService& app);

inline constexpr std::string_view kPrometheusUnit = "prometheus.service";  // reads its files again on reload
inline constexpr std::string_view kAlertmanagerUnit = "prometheus-alertmanager.service";
inline constexpr std::string_view kGrafanaUnit = "grafana-server.service";
inline constexpr std::string_view kNodeExporterUnit = "prometheus-node-exporter.service";
inline constexpr std::string_view kPostgresExporterUnit = "prometheus-postgres-exporter.service";
inline constexpr std::string_view kRedisExporterUnit = "prometheus-redis-exporter.service";

// Files in this folder contain the monitored targets. Prometheus reads them again when they change, so a new host
// requires neither a restart nor a reload.
inline constexpr std::string_view kTargetsFolder = "/etc/prometheus/targets/";
inline constexpr std::string_view kRulesFolder = "/etc/prometheus/rules/";
inline constexpr std::string_view kRunbooksFile = "/etc/prometheus/pages/runbooks.html";
inline constexpr std::string_view kCustomFolder = "/etc/prometheus/custom.d/";  // for the operator's files
inline constexpr std::string_view kDashboardsFolder = "/var/lib/grafana/dashboards/config-center";

}  // namespace cc::deploy
