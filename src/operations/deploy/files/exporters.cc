#include <fmt/format.h>

#include "base/system/host_port.h"
#include "operations/deploy/files/cache.h"
#include "operations/deploy/files/database.h"
#include "operations/deploy/files/listen_address.h"
#include "operations/deploy/files/monitoring.h"
#include "operations/deploy/files/monitoring_tls.h"
#include "operations/deploy/files/render_util.h"

namespace cc::deploy {
namespace {

std::string exporters_header() {
  return generated_file_header("To change settings, use components.exporters in topology.yaml.");
}

// The Redis exporter has its own TLS flags instead of a web configuration file.
std::string redis_exporter_tls_flags(const Topology& topology) {
  std::string arguments;
  if (uses_tls(topology, *topology.cache)) arguments += fmt::format(" -tls-ca-cert-file={}", kInstalledCaFile);
  if (topology.security.tls.enabled) {
    arguments += fmt::format(" -tls-server-cert-file={0}.pem -tls-server-key-file={0}.key -tls-server-ca-cert-file={1}",
                             kMonitoringCertificatePathPrefix, kInstalledCaFile);
  }
  return arguments;
}

}  // namespace

RenderedFiles render_exporter_files(const Topology& topology, const Secrets& secrets, const Host& host) {
  if (!topology.exporters) return {};
  const ExportersSpec& exporters = *topology.exporters;
  RenderedFiles files;
  const auto add = [&](std::string_view unit, RenderedFile file) {
    file.path = fmt::format("/etc/default/{}", unit);
    files.push_back(std::move(file));
    files.push_back(render_network_online_drop_in(unit));
  };
  add("prometheus-node-exporter",
      {.content = exporters_header() + fmt::format("ARGS=\"--web.listen-address={}{}\"\n",
                                                   listen_address(host, exporters.node_port),
                                                   prometheus_web_config_flag(topology, kExporterWebConfigPath))});
  // Without a password: PostgreSQL identifies local users by the socket (peer authentication).
  if (topology.runs_database(host.name)) {
    add("prometheus-postgres-exporter",
        {.content =
             exporters_header() +
             fmt::format("DATA_SOURCE_NAME='user={} host=/var/run/postgresql port={} dbname=postgres'\n"
                         "ARGS=\"--web.listen-address={}{}\"\n",
                         kPostgresExporterRole, topology.database->port, listen_address(host, exporters.postgres_port),
                         prometheus_web_config_flag(topology, kExporterWebConfigPath)),
         .mode = 0640,
         .owner = "prometheus"});  // as in Debian's package
  }
  if (topology.runs_cache(host.name)) {
    add("prometheus-redis-exporter",
        {.content = exporters_header() + fmt::format("REDIS_ADDR={}://{}\n"
                                                     "REDIS_PASSWORD={}\n"
                                                     "ARGS=\"-web.listen-address={}{}\"\n",
                                                     uses_tls(topology, *topology.cache) ? "rediss" : "redis",
                                                     format_host_and_port(host.address, topology.cache->port),
                                                     secrets.cache_password, listen_address(host, exporters.redis_port),
                                                     redis_exporter_tls_flags(topology)),
         .mode = 0640,
         .is_secret = true});
  }
  return files;
}

}  // namespace cc::deploy
