// TLS for Prometheus, Alertmanager and the exporters, using their hosts' certificates. Exporters require a client
// certificate from the installation's CA. Prometheus and Alertmanager have web pages, and require the user "admin" with
// Secrets::monitoring_password.
#pragma once

#include <string>
#include <string_view>

#include "operations/deploy/files/rendered_files.h"

namespace cc::deploy {

inline constexpr std::string_view kMonitoringUser = "admin";
inline constexpr std::string_view kMonitoringCertificatePathPrefix = "/etc/prometheus/tls/host";  // with .pem and .key
inline constexpr std::string_view kExporterWebConfigPath = "/etc/prometheus/tls/exporters.yml";
inline constexpr std::string_view kBasicAuthWebConfigPath = "/etc/prometheus/tls/login.yml";
inline constexpr std::string_view kMonitoringPasswordPath = "/etc/prometheus/tls/password";

// The TLS files of a host that needs them. Empty without TLS.
RenderedFiles render_monitoring_tls_files(const Topology& topology, const Secrets& secrets, const Host& host);

// " --web.config.file=…", or "" without TLS.
std::string prometheus_web_config_flag(const Topology& topology, std::string_view file);

// The TLS settings of a job or of the alertmanagers in prometheus.yml: scheme, certificates, login.
std::string render_scrape_tls_config(const Topology& topology, std::string_view indent, bool basic_auth);

// The URL of Prometheus or Alertmanager on the host with this name, without a path.
std::string monitoring_url(const Topology& topology, const std::string& host, Port port);

}  // namespace cc::deploy
