#include "operations/deploy/files/monitoring_tls.h"

#include <fmt/format.h>

#include "base/system/host_port.h"
#include "operations/deploy/files/password_hash.h"
#include "operations/deploy/files/render_util.h"
#include "operations/deploy/files/tls_files.h"

namespace cc::deploy {
namespace {

std::string render_web_config(std::string_view hint, std::string_view extra_lines) {
  return generated_file_header(hint) + fmt::format(
                                           "tls_server_config:\n"
                                           "  cert_file: {0}.pem\n"
                                           "  key_file: {0}.key\n"
                                           "{1}",
                                           kMonitoringCertificatePathPrefix, extra_lines);
}

}  // namespace

RenderedFiles render_monitoring_tls_files(const Topology& topology, const Secrets& secrets, const Host& host) {
  if (!topology.security.tls.enabled) return {};
  const bool prometheus = topology.runs_prometheus(host.name);
  const bool alertmanager = topology.runs_alertmanager(host.name);
  if (!topology.exporters && !prometheus && !alertmanager) return {};
  RenderedFiles files = render_certificate_files(secrets, host, kMonitoringCertificatePathPrefix, "prometheus");
  if (topology.exporters) {
    files.push_back({.path = std::string(kExporterWebConfigPath),
                     .content = render_web_config("This file has no settings.",
                                                  fmt::format("  client_auth_type: RequireAndVerifyClientCert\n"
                                                              "  client_ca_file: {}\n",
                                                              kInstalledCaFile))});
  }
  if (prometheus || alertmanager) {
    files.push_back({.path = std::string(kBasicAuthWebConfigPath),
                     .content = render_web_config(
                         "The password is \"monitoring\" in the secrets of the installation.",
                         fmt::format("basic_auth_users:\n"
                                     "  {}: {}\n",
                                     kMonitoringUser, deterministic_bcrypt_hash(secrets.monitoring_password))),
                     .mode = 0640,
                     .owner = "prometheus",
                     .is_secret = true});
  }
  if (prometheus) {
    files.push_back({.path = std::string(kMonitoringPasswordPath),
                     .content = secrets.monitoring_password,
                     .mode = 0640,
                     .owner = "prometheus",
                     .is_secret = true});
  }
  return files;
}

std::string prometheus_web_config_flag(const Topology& topology, std::string_view file) {
  return topology.security.tls.enabled ? fmt::format(" --web.config.file={}", file) : "";
}

std::string render_scrape_tls_config(const Topology& topology, std::string_view indent, bool basic_auth) {
  if (!topology.security.tls.enabled) return "";
  std::string text = fmt::format(
      "{0}scheme: https\n"
      "{0}tls_config: {{ca_file: {1}, cert_file: {2}.pem, key_file: {2}.key}}\n",
      indent, kInstalledCaFile, kMonitoringCertificatePathPrefix);
  if (basic_auth)
    text += fmt::format("{}basic_auth: {{username: {}, password_file: {}}}\n", indent, kMonitoringUser,
                        kMonitoringPasswordPath);
  return text;
}

std::string monitoring_url(const Topology& topology, const std::string& host, Port port) {
  return fmt::format("{}://{}", topology.security.tls.enabled ? "https" : "http",
                     format_host_and_port(topology.host(host).address, port));
}

}  // namespace cc::deploy
