// The configuration files of the other components in containers. They use the service names of the network and the
// default ports. Each service reads its secrets from files when it starts.
#include <fmt/format.h>

#include "base/text/replace_all.h"
#include "operations/deploy/container/container.h"
#include "operations/deploy/container/container_services.h"
#include "operations/deploy/files/cache.h"
#include "operations/deploy/files/database.h"
#include "operations/deploy/files/datastore_settings.h"
#include "operations/deploy/files/haproxy_config.h"
#include "operations/deploy/files/monitoring.h"
#include "operations/deploy/topology/ports.h"

namespace cc::deploy {
namespace {

// --- HAProxy ---

constexpr std::string_view kHaproxyTemplate = R"(# Made by: config-center deploy container write
global
    log stdout format raw local0
    maxconn 8000
    hard-stop-after 90s
{tls_options}
# Docker's, where a container that is made anew has another address.
resolvers names
    nameserver docker 127.0.0.11:53
    hold valid 2s

{balancing}
frontend statistics
    bind :8404
    http-request use-service prometheus-exporter if {{ path /metrics }}
    stats enable
    stats uri /
    no log
)";

// If TLS ends at a proxy before the containers, or is not used, clients speak plain HTTP on the same port.
std::string render_container_haproxy(const Topology& topology, const ContainerServices& services) {
  const TlsSpec& tls = topology.security.tls;
  HaproxyConfig balancing{.default_server_arguments = "resolvers names init-addr last,libc,none",
                          .is_edge_proxy = true};
  const auto bind = [&](Port port, bool is_grpc) {
    if (tls.serves_plain_http()) return fmt::format("bind :{}", port);
    return fmt::format("bind :{} {}", port,
                       tls_bind_arguments(fmt::format("crt {}", kContainerCertificatePath), is_grpc));
  };
  (tls.serves_plain_http() ? balancing.http_bind : balancing.https_bind) = bind(topology.app.port, false);
  if (tls.enabled)
    balancing.default_server_arguments += fmt::format(" ssl verify required ca-file {}", kContainerCertificatePath);
  for (const ContainerService& node : services.nodes) {
    balancing.nodes.push_back({.name = node.name,
                               .address = node.name,
                               .port = topology.app.port,
                               .certificate_name = tls.enabled ? node.name : ""});
  }
  for (const ProtocolPort& protocol : protocol_ports(topology.app)) {
    balancing.protocols.push_back({.name = protocol.name,
                                   .is_grpc = protocol.is_grpc,
                                   .bind_lines = {bind(protocol.port, protocol.is_grpc)},
                                   .node_ports = std::vector<Port>(services.nodes.size(), protocol.port)});
  }
  return fmt::format(kHaproxyTemplate, fmt::arg("tls_options", tls.enabled ? haproxy_tls_options() : ""),
                     fmt::arg("balancing", render_haproxy_sections(balancing)));
}

// --- PostgreSQL ---

// One file for all servers. pg_basebackup gives each replica its connection to the primary.
std::string render_container_postgres(const Topology& topology, const ContainerServices& services) {
  PostgresOptions server{.overrides = topology.database->settings};
  for (std::size_t i = 1; i < services.databases.size(); ++i)
    server.replicas.push_back(replication_slot_name(services.databases[i].host));
  if (topology.security.tls.enabled)
    server.tls = TlsPaths{.certificate = std::string(kContainerCertificatePath), .key = "/tmp/tls.key"};
  return "# Made by: config-center deploy container write\nhba_file = '/config/pg_hba.conf'\n" +
         render_postgres_settings(server);
}

// The user postgres can only log in through the local socket.
std::string render_container_hba(const Topology& topology, bool replicated) {
  const std::string_view host = topology.security.tls.enabled ? "hostssl" : "host";
  std::string out = fmt::format(
      "# Made by: config-center deploy container write\nlocal all postgres peer\n{} \"{}\" \"{}\" all scram-sha-256\n",
      host, topology.database->database, topology.database->username);
  if (replicated) out += fmt::format("{} replication replicator all scram-sha-256\n", host);
  return out;
}

// These statements do not wait for a replica, because none exists yet. Passwords are read from files, since other users
// can see command lines.
std::string render_init_sql(const Topology& topology, const ContainerServices& services) {
  const DatabaseSpec& database = *topology.database;
  std::string out = fmt::format(
      "-- Made by: config-center deploy container write\n-- Run once, at the first start of the primary.\n"
      "SET synchronous_commit = local;\n"
      "\\set password `cat /run/secrets/database_password`\n"
      "CREATE ROLE \"{1}\" LOGIN PASSWORD :'password';\n"
      "CREATE DATABASE \"{0}\" OWNER \"{1}\";\n",
      database.database, database.username);
  if (services.databases.size() > 1) {
    out +=
        "\\set password `cat /run/secrets/replication_password`\n"
        "CREATE ROLE replicator LOGIN REPLICATION PASSWORD :'password';\n";
    for (std::size_t i = 1; i < services.databases.size(); ++i)
      out += fmt::format("SELECT pg_create_physical_replication_slot('{}');\n",
                         replication_slot_name(services.databases[i].host));
  }
  return out;
}

// The start script of the primary and the replicas begins with this if TLS is used.
constexpr std::string_view kCopyTlsKeyScript = R"~(umask 077
# PostgreSQL accepts a key only if no other user can read it.
cat /run/secrets/tls.pem.key > /tmp/tls.key
)~";

constexpr std::string_view kPrimaryEntrypoint = R"~(#!/bin/bash
# Made by: config-center deploy container write
set -euo pipefail
{key}exec docker-entrypoint.sh "$@"
)~";

constexpr std::string_view kReplicaEntrypoint = R"~(#!/bin/bash
# Made by: config-center deploy container write
# A replica begins as a copy of the primary. The copy is taken for the data when it is whole, and not before.
set -euo pipefail
umask 077
{key}export PGPASSFILE=/tmp/pgpass
printf '*:*:*:replicator:%s\n' "$(cat /run/secrets/replication_password)" > "$PGPASSFILE"
if [[ ! -s "$PGDATA/PG_VERSION" ]]; then
  copy="$(dirname "$PGDATA")/copy"
  until rm -rf "$copy" && pg_basebackup -D "$copy" -X stream -c fast -R -S "$REPLICA" \
    -d "host=$PRIMARY user=replicator application_name=$REPLICA passfile=$PGPASSFILE{sslmode}"; do
    sleep 2
  done
  rm -rf "$PGDATA"
  mv "$copy" "$PGDATA"
fi
exec docker-entrypoint.sh "$@"
)~";

std::string render_database_entrypoint(std::string_view script, const Topology& topology) {
  const bool tls = topology.security.tls.enabled;
  const std::string sslmode =
      tls ? fmt::format(" sslmode=verify-full sslrootcert={}", kContainerCertificatePath) : std::string();
  return replace_all(replace_all(script, "{key}", tls ? kCopyTlsKeyScript : ""), "{sslmode}", sslmode);
}

// --- Redis ---

std::string render_container_redis_port(const Topology& topology, Port port) {
  std::optional<TlsPaths> tls;
  const std::string certificate(kContainerCertificatePath);
  if (uses_tls(topology, *topology.cache))
    tls = TlsPaths{.certificate = certificate, .key = certificate + ".key", .ca = certificate};
  return "# Made by: config-center deploy container write\n" + render_redis_port_settings(port, tls);
}

std::string render_container_redis(const CacheSpec& cache) {
  return "# Made by: config-center deploy container write\n" + render_redis_settings(redis_data_settings(cache));
}

constexpr std::string_view kRedisEntrypoint = R"~(#!/bin/sh
# Made by: config-center deploy container write
# Redis rewrites its file when another server becomes the primary, so the file is created once, in the volume.
set -eu
umask 077
if [ ! -s /data/redis.conf ]; then
  password="$(cat /run/secrets/cache_password)"
  cat > /data/redis.conf.new <<END
dir /data
replica-announce-ip $(hostname)
{passwords}END
  [ -z "${PRIMARY:-}" ] || printf 'replicaof %s 6379\n' "$PRIMARY" >> /data/redis.conf.new
  mv /data/redis.conf.new /data/redis.conf
fi
# The settings of the topology are replaced at each start.
sed -E '/^(#|$|port |tls-{names})/d' /data/redis.conf |
  cat - /config/redis.conf /config/port.conf > /data/redis.conf.new
mv /data/redis.conf.new /data/redis.conf
exec redis-server /data/redis.conf
)~";

std::string render_redis_entrypoint(const CacheSpec& cache) {
  std::string names;
  for (const DatastoreSetting& setting : redis_data_settings(cache))
    names += fmt::format("|{} ", setting.name);
  return replace_all(replace_all(kRedisEntrypoint, "{passwords}", render_redis_password_settings("$password")),
                     "{names}", names);
}

constexpr std::string_view kSentinelEntrypoint = R"~(#!/bin/sh
# Made by: config-center deploy container write
# A Sentinel rewrites its file, so the file is created once, in the volume.
set -eu
umask 077
if [ ! -s /data/sentinel.conf ]; then
  password="$(cat /run/secrets/cache_password)"
  cat > /data/sentinel.conf.new <<END
dir /data
{settings}END
  mv /data/sentinel.conf.new /data/sentinel.conf
fi
sed -E '/^(#|$|port |tls-)/d' /data/sentinel.conf | cat - /config/sentinel-port.conf > /data/sentinel.conf.new
mv /data/sentinel.conf.new /data/sentinel.conf
exec redis-sentinel /data/sentinel.conf
)~";

std::string render_sentinel_entrypoint(const CacheSpec& cache) {
  return replace_all(kSentinelEntrypoint, "{settings}",
                     render_sentinel_settings(
                         cache, {.address = "$(hostname)", .primary_address = "$PRIMARY", .password = "$password"}));
}

// --- monitoring ---

// Each target has the name of its service as the label `host`, which the alert rules use.
std::string render_container_scrape_job(std::string_view job, const std::vector<ContainerService>& services, Port port,
                                        std::string_view path = kDefaultMetricsPath) {
  std::string out = fmt::format("  - job_name: {}\n", job);
  if (path != kDefaultMetricsPath)
    out += fmt::format("    metrics_path: {}\n", double_quote(path, DollarEscaping::none));
  out += "    static_configs:\n";
  for (const ContainerService& service : services)
    out += fmt::format("      - {{targets: [\"{0}:{1}\"], labels: {{host: \"{0}\"}}}}\n", service.name, port);
  return out;
}

// A target that the topology adds.
std::string render_container_scrape_job(const MonitoringSpec::ScrapeTarget& target) {
  std::string out = fmt::format("  - job_name: {}\n", double_quote(target.job, DollarEscaping::none));
  if (!target.path.empty())
    out += fmt::format("    metrics_path: {}\n", double_quote(target.path, DollarEscaping::none));
  std::string targets, labels;
  for (const std::string& entry : target.targets)
    targets += (targets.empty() ? "" : ", ") + double_quote(entry, DollarEscaping::none);
  for (const auto& [name, value] : target.labels)
    labels += fmt::format("{}{}: {}", labels.empty() ? "" : ", ", name, double_quote(value, DollarEscaping::none));
  return out + fmt::format("    static_configs: [{{targets: [{}], labels: {{{}}}}}]\n", targets, labels);
}

std::string render_container_prometheus(const Topology& topology, const ContainerServices& services) {
  std::string out = fmt::format(
      "# Made by: config-center deploy container write\n"
      "global:\n"
      "  scrape_interval: {0}\n"
      "  evaluation_interval: {0}\n"
      "  external_labels: {{installation: {1}}}\n"
      "# You can add your own rules there.\nrule_files: [/etc/prometheus/rules/*.yml]\n",
      topology.monitoring.scrape_interval, double_quote(topology.name, DollarEscaping::none));
  if (topology.alertmanager)
    out += "alerting:\n  alertmanagers: [{static_configs: [{targets: [\"alertmanager:9093\"]}]}]\n";
  out += "scrape_configs:\n";
  out += render_container_scrape_job("config-center", services.nodes, topology.app.metrics_port,
                                     metrics_path(topology.app));
  if (!services.load_balancers.empty()) out += render_container_scrape_job("haproxy", services.load_balancers, 8404);
  out += render_container_scrape_job("prometheus", {{"localhost", ""}}, 9090);
  if (topology.alertmanager) out += render_container_scrape_job("alertmanager", {{"alertmanager", ""}}, 9093);
  if (topology.grafana) out += render_container_scrape_job("grafana", {{"grafana", ""}}, 3000);
  for (const MonitoringSpec::ScrapeTarget& target : topology.monitoring.targets)
    out += render_container_scrape_job(target);
  return out;
}

// The address of the API on the machine that runs the containers.
std::string published_url(const Topology& topology) {
  const auto& ports = topology.container.ports;
  const auto api = std::ranges::find(ports, topology.app.port, &ContainerSpec::PublishedPort::container_port);
  return fmt::format("{}://{}:{}", topology.security.tls.enabled ? "https" : "http",
                     public_hostname(topology).value_or("localhost"),
                     api == ports.end() ? topology.app.port : api->host_port);
}

constexpr std::string_view kDashboardsSubdir = "boards";  // next to Grafana's provisioning files

RenderedFiles render_component_configs(const Topology& topology) {
  const ContainerServices services = list_container_services(topology);
  RenderedFiles out;
  const auto add = [&out](std::string_view path, std::string content, bool create_only = false) {
    out.push_back({.path = fmt::format("config/{}", path), .content = std::move(content), .create_only = create_only});
  };
  if (topology.load_balancer) add("haproxy/haproxy.cfg", render_container_haproxy(topology, services));
  if (topology.database) {
    const bool replicated = services.databases.size() > 1;
    add("postgresql/postgresql.conf", render_container_postgres(topology, services));
    add("postgresql/pg_hba.conf", render_container_hba(topology, replicated));
    add("postgresql/first.sql", render_init_sql(topology, services));
    if (topology.security.tls.enabled)
      add("postgresql/primary.sh", render_database_entrypoint(kPrimaryEntrypoint, topology));
    if (replicated) add("postgresql/replica.sh", render_database_entrypoint(kReplicaEntrypoint, topology));
  }
  if (topology.cache) {
    add("redis/redis.conf", render_container_redis(*topology.cache));
    add("redis/redis.sh", render_redis_entrypoint(*topology.cache));
    add("redis/port.conf", render_container_redis_port(topology, 6379));
    if (!services.sentinels.empty()) {
      add("redis/sentinel-port.conf", render_container_redis_port(topology, 26379));
      add("redis/sentinel.sh", render_sentinel_entrypoint(*topology.cache));
    }
  }
  const MonitoringSpec& monitoring = topology.monitoring;
  if (topology.prometheus) {
    add("prometheus/prometheus.yml", render_container_prometheus(topology, services));
    for (TextFile& rules : render_alert_rules(
             monitoring, {.base_url = published_url(topology), .backup_interval = max_backup_interval(topology.app)}))
      add("prometheus/rules/" + rules.name, std::move(rules.content));
  }
  // Without receivers in the topology, the operator writes this file.
  if (topology.alertmanager)
    add("alertmanager/alertmanager.yml", render_alertmanager_config(monitoring), monitoring.receivers.empty());
  if (topology.grafana) {
    add("grafana/datasources/prometheus.yml",
        render_grafana_datasources(monitoring, topology.prometheus ? "http://prometheus:9090" : "",
                                   topology.alertmanager ? "http://alertmanager:9093" : ""));
    add("grafana/dashboards/config-center.yml",
        render_grafana_dashboard_provider(fmt::format("/config/{}", kDashboardsSubdir)));
    for (TextFile& dashboard : render_dashboards(monitoring))
      add(fmt::format("grafana/{}/{}", kDashboardsSubdir, dashboard.name), std::move(dashboard.content));
  }
  return out;
}

}  // namespace

RenderedFiles render_container_files(const Topology& topology, std::string_view version,
                                     const LocalFileContents& local_files) {
  RenderedFiles out{{.path = "Dockerfile", .content = render_dockerfile(topology)},
                    {.path = "compose.yaml", .content = render_compose_file(topology)},
                    {.path = ".env", .content = render_env_file(topology, version), .create_only = true}};
  for (RenderedFile& file : render_component_configs(topology))
    out.push_back(std::move(file));
  // The containers run as another user.
  for (NodeSettingFile& file : container_node_files(topology.app, local_files)) {
    out.push_back({.path = fmt::format("{}/{}", kNodeFilesDir, file.name),
                   .content = std::move(file.content),
                   .mode = 0444,
                   .is_secret = true});
  }
  return out;
}

}  // namespace cc::deploy
