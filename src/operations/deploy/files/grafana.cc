#include <fmt/format.h>

#include "base/text/text.h"
#include "embedded/dashboards.h"
#include "net/monitor/dashboard.h"
#include "operations/deploy/files/file_text.h"
#include "operations/deploy/files/listen_address.h"
#include "operations/deploy/files/monitoring.h"
#include "operations/deploy/files/monitoring_tls.h"
#include "operations/deploy/files/tls_files.h"

namespace cc::deploy {
namespace {

constexpr std::string_view kPasswordFile = "/etc/grafana/config-center-admin-password";
constexpr std::string_view kGrafanaCertificate = "/etc/grafana/tls/host";

// TLS and login settings of a data source, appended to its jsonData.
std::string source_tls(std::string_view authority, std::string_view password) {
  if (authority.empty()) return "";
  std::string indented;
  for (const std::string_view line : split(trim(authority), '\n'))
    indented += fmt::format("        {}\n", line);
  return fmt::format(
      "      tlsAuthWithCACert: true\n"
      "    basicAuth: true\n"
      "    basicAuthUser: {}\n"
      "    secureJsonData:\n"
      "      basicAuthPassword: {}\n"
      "      tlsCACert: |\n"
      "{}",
      kMonitoringUser, password, indented);
}

template <class Component>
std::string url_of(const Topology& topology, const std::optional<Component>& component) {
  return component ? monitoring_url(topology, component->host, component->port) : "";
}

// "Shop, by team" → "shop--by-team"
std::string file_name_of(std::string_view name) {
  std::string out;
  for (const char c : name)
    out += (lower(c) >= 'a' && lower(c) <= 'z') || (c >= '0' && c <= '9') ? lower(c) : '-';
  return out;
}

// Environment variables override grafana.ini, so the operator can edit that file.
std::string unit_settings(const Topology& topology, const Grafana& grafana, const Host& host) {
  return header_comment("To change settings, use /etc/grafana/grafana.ini.") +
         fmt::format(
             "[Service]\n"
             "{}"
             "Environment=GF_SERVER_HTTP_PORT={}\n"
             "Environment=GF_SECURITY_ADMIN_PASSWORD=$__file{{{}}}\n"
             "{}",
             is_ip_address(host.address) ? fmt::format("Environment=GF_SERVER_HTTP_ADDR={}\n", host.address) : "",
             grafana.port, kPasswordFile,
             topology.security.tls.enabled ? fmt::format("Environment=GF_SERVER_PROTOCOL=https\n"
                                                         "Environment=GF_SERVER_CERT_FILE={0}.pem\n"
                                                         "Environment=GF_SERVER_CERT_KEY={0}.key\n",
                                                         kGrafanaCertificate)
                                           : "");
}

}  // namespace

std::string data_sources(const Monitoring& monitoring, const std::string& prometheus, const std::string& alertmanager,
                         std::string_view authority, std::string_view password) {
  const std::string more = source_tls(authority, password);
  std::string text = header_comment("To add data sources, create other files in this folder.") +
                     "apiVersion: 1\n"
                     "datasources:\n";
  if (!prometheus.empty()) {
    text += fmt::format(
        "  - name: Prometheus\n"
        "    uid: prometheus\n"
        "    type: prometheus\n"
        "    access: proxy\n"
        "    url: {}\n"
        "    isDefault: true\n"
        "    editable: false\n"
        "    jsonData:\n"
        "      httpMethod: POST\n"
        "      prometheusType: Prometheus\n"
        "      timeInterval: {}\n"
        "{}",
        prometheus, monitoring.scrape_interval, more);
  }
  if (!alertmanager.empty()) {
    text += fmt::format(
        "  - name: Alertmanager\n"
        "    uid: alertmanager\n"
        "    type: alertmanager\n"
        "    access: proxy\n"
        "    url: {}\n"
        "    editable: false\n"
        "    jsonData:\n"
        "      implementation: prometheus\n"
        "{}",
        alertmanager, more);
  }
  return text;
}

std::string dashboard_provider(std::string_view folder) {
  return header_comment(
             "To add dashboards, use other folders of Grafana: create them on its page, or with another file here.") +
         fmt::format(
             "apiVersion: 1\n"
             "providers:\n"
             "  - name: config-center\n"
             "    orgId: 1\n"
             "    folder: Config center\n"
             "    folderUid: config-center\n"
             "    type: file\n"
             "    disableDeletion: true\n"
             "    allowUiUpdates: false\n"
             "    updateIntervalSeconds: 30\n"
             "    options:\n"
             "      path: {}\n",
             folder);
}

// The dashboards of the product, which a test parses, then those of the operator.
std::vector<NamedText> dashboard_texts(const Monitoring& monitoring) {
  std::vector<NamedText> all;
  all.reserve(embedded::dashboards.size() + monitoring.dashboards.size());
  for (const auto& [name, text] : embedded::dashboards) {
    const std::string_view stem = name.substr(0, name.rfind('.'));
    const auto dashboard = monitor::parse_dashboard(text, name);
    if (!dashboard) continue;
    all.push_back({.name = fmt::format("{}.json", stem),
                   .text = monitor::render_dashboard(*dashboard, fmt::format("config-center-{}", stem))});
  }
  for (const monitor::Dashboard& own : monitoring.dashboards) {
    const std::string stem = "own-" + file_name_of(own.name).substr(0, 30);
    all.push_back({.name = stem + ".json", .text = monitor::render_dashboard(own, stem)});
  }
  return all;
}

RenderedFiles grafana_files(const Topology& topology, const Secrets& secrets, const Host& host) {
  if (!topology.grafana || topology.grafana->host != host.name) return {};
  RenderedFiles files{{.path = "/etc/grafana/provisioning/dashboards/config-center.yml",
                       .content = dashboard_provider(kDashboardsFolder)},
                      {.path = std::string(kPasswordFile),
                       .content = secrets.grafana_admin + "\n",
                       .mode = 0640,
                       .owner = "grafana",
                       .secret = true},
                      {.path = "/etc/systemd/system/grafana-server.service.d/config-center-settings.conf",
                       .content = unit_settings(topology, *topology.grafana, host)},
                      start_with_network("grafana-server")};
  for (NamedText& dashboard : dashboard_texts(topology.monitoring))
    files.push_back(
        {.path = fmt::format("{}/{}", kDashboardsFolder, dashboard.name), .content = std::move(dashboard.text)});
  if (topology.security.tls.enabled) {
    for (RenderedFile& file : certificate_files(secrets, host, kGrafanaCertificate, "grafana"))
      files.push_back(std::move(file));
  }
  if (topology.prometheus || topology.alertmanager) {
    files.push_back({.path = "/etc/grafana/provisioning/datasources/config-center.yml",
                     .content = data_sources(topology.monitoring, url_of(topology, topology.prometheus),
                                             url_of(topology, topology.alertmanager), secrets.certificates.authority,
                                             secrets.monitoring),
                     .mode = 0640,
                     .owner = "grafana",
                     .secret = topology.security.tls.enabled});
  }
  return files;
}

}  // namespace cc::deploy
