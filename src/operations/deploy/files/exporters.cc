#include <fmt/format.h>

#include "base/system/host_port.h"
#include "operations/deploy/files/cache.h"
#include "operations/deploy/files/database.h"
#include "operations/deploy/files/file_text.h"
#include "operations/deploy/files/listen_address.h"
#include "operations/deploy/files/monitoring.h"
#include "operations/deploy/files/monitoring_tls.h"

namespace cc::deploy {
namespace {

std::string heading() {
  return header_comment("To change settings, use components.exporters in topology.yaml.");
}

// The Redis exporter has its own TLS flags instead of a web configuration file.
std::string redis_exporter_tls(const Topology& topology) {
  std::string arguments;
  if (speaks_tls(topology, *topology.cache)) arguments += fmt::format(" -tls-ca-cert-file={}", kInstalledCaFile);
  if (topology.security.tls.enabled) {
    arguments += fmt::format(" -tls-server-cert-file={0}.pem -tls-server-key-file={0}.key -tls-server-ca-cert-file={1}",
                             kMonitoringCertificate, kInstalledCaFile);
  }
  return arguments;
}

}  // namespace

RenderedFiles exporter_files(const Topology& topology, const Secrets& secrets, const Host& host) {
  if (!topology.exporters) return {};
  const Exporters& exporters = *topology.exporters;
  RenderedFiles files;
  const auto add = [&](std::string_view unit, RenderedFile file) {
    file.path = fmt::format("/etc/default/{}", unit);
    files.push_back(std::move(file));
    files.push_back(start_with_network(unit));
  };
  add("prometheus-node-exporter", {.content = heading() + fmt::format("ARGS=\"--web.listen-address={}{}\"\n",
                                                                      listen_address(host, exporters.node_port),
                                                                      web_argument(topology, kWebOfExporters))});
  // Without a password: PostgreSQL identifies local users by the socket (peer authentication).
  if (topology.database && is_among(host.name, hosts_of(*topology.database))) {
    add("prometheus-postgres-exporter",
        {.content = heading() +
                    fmt::format("DATA_SOURCE_NAME='user={} host=/var/run/postgresql port={} dbname=postgres'\n"
                                "ARGS=\"--web.listen-address={}{}\"\n",
                                kExporterRole, topology.database->port, listen_address(host, exporters.postgres_port),
                                web_argument(topology, kWebOfExporters)),
         .mode = 0640,
         .owner = "prometheus"});  // as in Debian's package
  }
  if (topology.cache && is_among(host.name, hosts_of(*topology.cache))) {
    add("prometheus-redis-exporter",
        {.content = heading() + fmt::format("REDIS_ADDR={}://{}\n"
                                            "REDIS_PASSWORD={}\n"
                                            "ARGS=\"-web.listen-address={}{}\"\n",
                                            speaks_tls(topology, *topology.cache) ? "rediss" : "redis",
                                            host_and_port(host.address, topology.cache->port), secrets.cache,
                                            listen_address(host, exporters.redis_port), redis_exporter_tls(topology)),
         .mode = 0640,
         .secret = true});
  }
  return files;
}

}  // namespace cc::deploy
