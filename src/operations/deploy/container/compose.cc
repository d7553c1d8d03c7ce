#include <algorithm>
#include <cctype>
#include <map>

#include <fmt/format.h>

#include "base/text/text.h"
#include "operations/deploy/container/container.h"
#include "operations/deploy/container/container_services.h"
#include "operations/deploy/files/cache.h"
#include "operations/deploy/files/database.h"
#include "operations/deploy/topology/ports.h"

namespace cc::deploy {
namespace {

using EnvMap = std::map<std::string, std::string>;
using Mount = ContainerSpec::Volume;

constexpr std::string_view kServiceDefaults = R"(
# What all services have in common: nothing of the image can be changed by what runs in it, and no right can be gained.
x-service: &service
  init: true
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  restart: unless-stopped
  logging:
    driver: json-file
    options: {max-size: 10m, max-file: "5"}
)";

constexpr std::string_view kContainerBackupPath = "/var/lib/config-center-backups";
constexpr std::string_view kMoveBackupsService = "move-backups";

std::string to_project_name(std::string_view name) {
  std::string out;
  for (const char ch : name) {
    const auto c = static_cast<unsigned char>(ch);
    out += std::isalnum(c) != 0 || ch == '-' || ch == '_' ? static_cast<char>(std::tolower(c)) : '-';
  }
  out.erase(0, out.find_first_not_of("-_"));
  return out.empty() ? "config-center" : out;
}

std::string render_flow_list(const std::vector<std::string>& texts) {
  std::string out;
  for (const std::string& text : texts)
    out += fmt::format("{}{}", out.empty() ? "" : ", ", double_quote(text));
  return "[" + out + "]";
}

std::string render_limits(std::string_view indent, std::string_view cpus, std::string_view memory, unsigned processes) {
  return fmt::format("{}deploy:\n{}  resources:\n{}    limits: {{cpus: \"{}\", memory: \"{}\", pids: {}}}\n", indent,
                     indent, indent, cpus, memory, processes);
}

std::string render_env_entries(std::string_view indent, const EnvMap& values) {
  std::string out;
  for (const auto& [name, value] : values)
    out += fmt::format("{}{}: {}\n", indent, name, double_quote(value));
  return out;
}

std::string render_healthcheck(std::string_view indent, const std::vector<std::string>& test,
                               std::string_view interval = "5s", std::string_view timeout = "3s",
                               std::uint64_t retries = 6) {
  return fmt::format(
      "{0}healthcheck:\n{0}  test: {1}\n{0}  interval: {2}\n{0}  timeout: {3}\n{0}  retries: {4}\n"
      "{0}  start_period: 20s\n",
      indent, render_flow_list(test), interval, timeout, retries);
}

std::string render_depends_on(const std::vector<ContainerService>& services, std::string_view condition) {
  std::string out;
  for (const ContainerService& service : services)
    out += fmt::format("      {}: {{condition: {}}}\n", service.name, condition);
  return out;
}

// Publishes a port on 127.0.0.1 only: these pages have no login, or one password for all users.
std::string render_loopback_port(HostPortAllocator& ports, Port host, Port container) {
  return fmt::format("    ports: [\"127.0.0.1:{}:{}\"]\n", ports.allocate(host), container);
}

std::string render_ports(const std::vector<std::string>& ports) {
  return ports.empty() ? "" : fmt::format("    ports: {}\n", render_flow_list(ports));
}

std::string render_mount(std::string_view type, std::string_view source, std::string_view target, bool read_only) {
  return fmt::format("      - {{type: {}, source: {}, target: {}{}}}\n", type, double_quote(source),
                     double_quote(target), read_only ? ", read_only: true" : "");
}

std::string render_config_mount(std::string_view source, std::string_view target) {
  return render_mount("bind", fmt::format("./config/{}", source), target, true);
}

std::string render_backup_mount() {
  return render_mount("bind", fmt::format("./{}", kComposeBackupDirectory), kContainerBackupPath, false);
}

// --- nodes ---

std::string setting_to_env_name(std::string_view setting) {
  std::string out = "CONFIG_CENTER_";
  for (const char c : setting)
    out += c == '.' ? '_' : static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  return out;
}

std::string format_compose_peers(const Topology& topology, const ContainerServices& services) {
  std::string out;
  for (std::size_t i = 0; i < services.nodes.size(); ++i)
    out += fmt::format("{}{}@{}:{}", out.empty() ? "" : ",", i + 1, services.nodes[i].name, topology.app.raft_port);
  return out;
}

// The names of the services, each followed by `suffix`.
std::string join_service_names(const std::vector<ContainerService>& services, std::string_view suffix) {
  std::string out;
  for (const ContainerService& service : services)
    out += fmt::format("{}{}{}", out.empty() ? "" : ",", service.name, suffix);
  return out;
}

void set_env(EnvMap& env, std::string_view setting, std::string value) {
  env[setting_to_env_name(setting)] = std::move(value);
}

void set_secret(EnvMap& env, std::string_view setting, std::string_view file) {
  set_env(env, fmt::format("{}_file", setting), fmt::format("/run/secrets/{}", file));
}

// Settings of the topology are set last and have priority.
EnvMap common_node_env(const Topology& topology, const ContainerServices& services) {
  const AppSpec& app = topology.app;
  EnvMap out{{"APP_ENV", "production"}, {"DATA_DIR", app.data_dir}, {"TEMP_DIR", "/tmp"}};
  set_env(out, "server.host", "::");
  set_env(out, "server.port", std::to_string(app.port));
  set_env(out, "server", fmt::format("http://127.0.0.1:{}", app.port));  // for commands in the container
  // The networks that Docker creates. There, only the load balancers reach the nodes.
  if (topology.load_balancer)
    set_env(out, "server.trusted_proxies", "10.0.0.0/8,172.16.0.0/12,192.168.0.0/16,fc00::/7");
  set_env(out, "monitoring.prometheus_port", std::to_string(app.metrics_port));
  set_secret(out, "security.jwt_secret", "jwt_secret");
  set_secret(out, "security.encryption_key", "encryption_key");
  if (uses_compose_backup_directory(topology)) set_env(out, "backup.storage.path", std::string(kContainerBackupPath));
  if (services.nodes.size() > 1) {
    set_env(out, "raft.peers", format_compose_peers(topology, services));
    set_env(out, "raft.listen", fmt::format("[::]:{}", app.raft_port));
    set_secret(out, "raft.secret", "raft_secret");
  }
  if (topology.security.tls.enabled) {
    set_env(out, "server.tls.certificate_file", std::string(kContainerCertificatePath));
    set_env(out, "server.tls.key_file", fmt::format("{}.key", kContainerCertificatePath));
    // For the health check and for commands in the container. Without load balancers also for clients, if plain HTTP is
    // allowed.
    const bool plain = !topology.load_balancer && topology.security.tls.serves_plain_http();
    set_env(out, "server.tls.plain_http_from", plain ? "all" : "127.0.0.1");
  }
  if (topology.database) {
    set_env(out, "database.sslmode", topology.security.tls.enabled ? "verify-full" : "prefer");
    if (topology.security.tls.enabled)
      set_env(out, "database.root_certificate", std::string(kContainerCertificatePath));
    set_env(out, "database.host", join_service_names(services.databases, ""));
    set_env(out, "database.username", topology.database->username);
    set_env(out, "database.database", topology.database->database);
    set_secret(out, "database.password", "database_password");
  }
  if (topology.cache) {
    if (uses_tls(topology, *topology.cache)) {
      set_env(out, "cache.tls.enabled", "true");
      set_env(out, "cache.tls.ca_file", std::string(kContainerCertificatePath));
    }
    if (services.sentinels.empty()) {
      set_env(out, "cache.host", services.caches.front().name);
    } else {
      set_env(out, "cache.sentinels", join_service_names(services.sentinels, ":26379"));
      set_env(out, "cache.sentinel_primary", topology.cache->primary_name);
      set_secret(out, "cache.sentinel_password", "cache_password");
    }
    set_secret(out, "cache.password", "cache_password");
  }
  const ContainerNodeSettings configured = container_node_settings(app, "");
  for (const auto& [setting, value] : configured.settings)
    set_env(out, setting, value);
  for (const auto& [name, value] : topology.container.environment)
    out[name] = value;
  return out;
}

// The variables that only the node at this position has.
EnvMap own_node_env(const Topology& topology, const ContainerServices& services, std::size_t position) {
  EnvMap out;
  if (services.nodes.size() > 1) set_env(out, "raft.node_id", std::to_string(position + 1));
  const ContainerNodeSettings configured = container_node_settings(topology.app, services.nodes[position].host);
  for (const auto& [setting, value] : configured.settings)
    set_env(out, setting, value);
  return out;
}

// The secrets that every node has.
std::vector<std::string> common_node_secrets(const Topology& topology) {
  std::vector<std::string> secrets;
  for (const std::string& name : container_secret_names(topology))
    if (name != "replication_password" && name != "grafana_admin_password") secrets.push_back(name);
  const ContainerNodeSettings configured = container_node_settings(topology.app, "");
  for (const NodeSettingFile& file : configured.files)
    secrets.push_back(file.name);
  return secrets;
}

std::string render_node_template(const Topology& topology, const ContainerServices& services) {
  const auto& health = topology.container.health_check;
  const std::vector<std::string> secrets = common_node_secrets(topology);
  std::string out = "\nx-node: &node\n  <<: *service\n  image: \"${CONFIG_CENTER_IMAGE:?}\"\n  user: \"10001:10001\"\n";
  out += "  tmpfs: [/tmp]\n  stop_grace_period: 30s\n";
  out += fmt::format("  secrets: [{}]\n", fmt::join(secrets, ", "));
  out += render_healthcheck("  ", healthcheck_command(topology.container), format_duration(health.interval),
                            format_duration(health.timeout), health.retries);
  std::string dependencies;
  // Not required, because .env may still name an older image that lacks the command.
  if (uses_compose_backup_directory(topology))
    dependencies =
        fmt::format("    {}: {{condition: service_completed_successfully, required: false}}\n", kMoveBackupsService);
  // Nodes work without PostgreSQL and Redis, so they do not wait until those are healthy.
  for (const std::vector<ContainerService>* entry : {&services.databases, &services.caches, &services.sentinels})
    for (const ContainerService& service : *entry)
      dependencies += fmt::format("    {}: {{condition: service_started}}\n", service.name);
  if (!dependencies.empty()) out += "  depends_on:\n" + dependencies;
  out += render_limits("  ", "${NODE_CPUS:?}", "${NODE_MEMORY:?}", 512);
  out += "\nx-node-environment: &node-environment\n";
  const EnvMap environment = common_node_env(topology, services);
  if (const std::string name = setting_to_env_name("backup.restore_from"); !environment.contains(name))
    out += fmt::format("  {}: \"${{RESTORE_FROM:-}}\"\n", name);
  out += render_env_entries("  ", environment);
  return out;
}

// The ports for clients that one load balancer publishes on the host, or one node if there are no load balancers. A
// ProtocolPort that container.ports does not list gets its own number, or for gRPC the one that clients compute.
std::vector<std::string> allocate_client_ports(const Topology& topology, HostPortAllocator& ports) {
  std::vector<std::string> out;
  const auto publish = [&](Port container_port, Port preferred) {
    const Port host = ports.allocate(preferred);
    out.push_back(fmt::format("{}:{}/tcp", host, container_port));
    return host;
  };
  const auto publish_listed = [&](Port container_port) {
    std::vector<Port> hosts;
    for (const auto& port : topology.container.ports)
      if (port.container_port == container_port && port.protocol == "tcp")
        hosts.push_back(publish(container_port, port.host_port));
    return hosts;
  };
  const std::vector<Port> http = publish_listed(topology.app.port);
  for (const ProtocolPort& protocol : protocol_ports(topology.app)) {
    if (!publish_listed(protocol.port).empty()) continue;
    if (!protocol.is_grpc) {
      publish(protocol.port, protocol.port);
      continue;
    }
    for (const Port port : http)
      if (const Port grpc = nacos_grpc_port(port); grpc != 0) publish(protocol.port, grpc);
  }
  return out;
}

// The ports that a node publishes on the host. With load balancers, no client may reach a node directly: the node
// trusts Docker's networks, so the client could claim any address.
std::vector<std::string> allocate_node_ports(const Topology& topology, HostPortAllocator& ports) {
  std::vector<std::string> out;
  if (!topology.load_balancer) out = allocate_client_ports(topology, ports);
  const std::vector<ProtocolPort> protocols = protocol_ports(topology.app);
  for (const auto& port : topology.container.ports) {
    const bool for_clients = port.container_port == topology.app.port ||
                             std::ranges::find(protocols, port.container_port, &ProtocolPort::port) != protocols.end();
    if (for_clients && port.protocol == "tcp") continue;
    const Port host = ports.allocate(port.host_port, port.protocol);
    out.push_back(fmt::format("{}:{}/{}", host, port.container_port, port.protocol));
  }
  return out;
}

const Mount* find_data_mount(const Topology& topology) {
  const auto found = std::ranges::find(topology.container.volumes, topology.app.data_dir, &Mount::container_path);
  return found == topology.container.volumes.end() ? nullptr : &*found;
}

// Mounts the data directory of `node` at `target`. Each node has its own, also in a directory of the host.
std::string render_data_mount(const Topology& topology, const ContainerService& node, std::string_view target) {
  const Mount* const mount = find_data_mount(topology);
  if (mount == nullptr) return render_mount("volume", node.name, target, false);
  const bool is_single_node = topology.app.hosts.size() == 1;
  return render_mount("bind", is_single_node ? mount->host_path : fmt::format("{}/{}", mount->host_path, node.name),
                      target, mount->read_only);
}

std::string render_node_mounts(const Topology& topology, const ContainerService& node) {
  std::string out = render_data_mount(topology, node, topology.app.data_dir);
  if (uses_compose_backup_directory(topology)) out += render_backup_mount();
  for (const Mount& volume : topology.container.volumes) {
    if (volume.container_path != topology.app.data_dir)
      out += render_mount("bind", volume.host_path, volume.container_path, volume.read_only);
  }
  return out;
}

// --- the file, service by service ---

class ComposeRenderer {
 public:
  explicit ComposeRenderer(const Topology& topology)
      : topology_(topology), services_(list_container_services(topology)) {}

  std::string render() {
    std::string services;
    // Ports for clients are assigned first. Other services use the next free port if theirs is taken.
    services += render_load_balancers();
    services += render_nodes();
    if (uses_compose_backup_directory(topology_)) services += render_move_backups();
    services += render_databases();
    for (const ContainerService& cache : services_.caches)
      services += render_redis_service(cache, "redis.sh", "6379", "${CACHE_MEMORY:?}");
    for (const ContainerService& sentinel : services_.sentinels)
      services += render_redis_service(sentinel, "sentinel.sh", "26379", "128m");
    services += render_monitoring();
    std::string out =
        "# Made by: config-center deploy container write\n"
        "# Edit .env, create the secret files with the commands in it, and run: docker compose up -d --wait\n";
    out += fmt::format("name: {}\n", to_project_name(topology_.name));
    out += kServiceDefaults;
    out += render_node_template(topology_, services_);
    out += "\nservices:" + services;
    if (!volumes_.empty()) out += "\nvolumes:\n";
    for (const std::string& name : volumes_)
      out += fmt::format("  {}: {{}}\n", name);
    out += "\nsecrets:\n";
    for (const std::string& name : container_secret_names(topology_))
      out += fmt::format("  {0}: {{file: \"${{SECRETS_DIR:?}}/{0}\"}}\n", name);
    for (const NodeSettingFile& file : container_node_files(topology_.app))
      out += fmt::format("  {0}: {{file: \"./{1}/{0}\"}}\n", file.name, kNodeFilesDir);
    return out;
  }

 private:
  static std::string render_service_header(std::string_view name, std::string_view image, std::string_view user) {
    return fmt::format("\n  {0}:\n    <<: *service\n    image: \"{1}\"\n    user: \"{2}\"\n    hostname: {0}\n", name,
                       image, user);
  }
  // A volume with the name of its service.
  std::string add_volume(const std::string& name, std::string_view target) {
    volumes_.push_back(name);
    return render_mount("volume", name, target, false);
  }

  std::string render_load_balancers() {
    std::string out;
    for (const ContainerService& service : services_.load_balancers) {
      out += render_service_header(service.name, "haproxy:${HAPROXY_VERSION:?}", "99:99");
      std::vector<std::string> ports = allocate_client_ports(topology_, ports_);
      ports.push_back(fmt::format("127.0.0.1:{}:8404", ports_.allocate(topology_.load_balancer->stats_port)));
      out += render_ports(ports);
      if (topology_.security.tls.enabled) out += "    secrets: [tls.pem, tls.pem.key]\n";
      out += "    volumes:\n" + render_config_mount("haproxy", "/usr/local/etc/haproxy");
      // The image stops HAProxy with SIGUSR1, so running requests can finish.
      out += "    stop_grace_period: 95s\n    depends_on:\n" + render_depends_on(services_.nodes, "service_started");
      // The image has no HTTP client, so bash checks whether the port accepts connections.
      out += render_healthcheck(
          "    ", {"CMD", "bash", "-c", fmt::format("exec 3<>/dev/tcp/127.0.0.1/{}", topology_.app.port)});
      out += render_limits("    ", "1", "256m", 64);
    }
    return out;
  }

  std::string render_nodes() {
    std::string out;
    for (std::size_t i = 0; i < services_.nodes.size(); ++i) {
      const ContainerService& node = services_.nodes[i];
      out += fmt::format("\n  {0}:\n    <<: *node\n    hostname: {0}\n    environment:\n      <<: *node-environment\n",
                         node.name);
      out += render_env_entries("      ", own_node_env(topology_, services_, i));
      const ContainerNodeSettings configured = container_node_settings(topology_.app, node.host);
      if (!configured.files.empty()) {
        std::vector<std::string> secrets = common_node_secrets(topology_);
        for (const NodeSettingFile& file : configured.files)
          secrets.push_back(file.name);
        out += fmt::format("    secrets: [{}]\n", fmt::join(secrets, ", "));
      }
      out += render_ports(allocate_node_ports(topology_, ports_));
      out += "    volumes:\n" + render_node_mounts(topology_, node);
      if (find_data_mount(topology_) == nullptr) volumes_.push_back(node.name);
    }
    return out;
  }

  std::string render_move_backups() const {
    std::vector<std::string> command{"deploy", "move-backups"};
    std::string mounts = render_backup_mount();
    for (const ContainerService& node : services_.nodes) {
      command.push_back("/nodes/" + node.name);
      mounts += render_data_mount(topology_, node, command.back());
    }
    std::string out = "\n  # Up to version 2.0, the nodes kept their backups with their data.";
    out += render_service_header(kMoveBackupsService, "${CONFIG_CENTER_IMAGE:?}", "10001:10001");
    out += fmt::format("    command: {}\n", render_flow_list(command));
    out += render_environment({{setting_to_env_name("backup.storage.path"), std::string(kContainerBackupPath)}});
    out += "    restart: \"no\"\n    network_mode: none\n    healthcheck: {disable: true}\n";
    // The image declares its data directory as a volume, which Docker would create.
    out += "    tmpfs: [/var/lib/config-center]\n    volumes:\n" + mounts;
    return out + render_limits("    ", "1", "256m", 64);
  }

  std::string render_databases() {
    std::string out;
    const auto& servers = services_.databases;
    if (servers.empty()) return out;
    const DatabaseSpec& database = *topology_.database;
    for (std::size_t i = 0; i < servers.size(); ++i) {
      const bool replica = i > 0;
      // PGDATA is a subfolder of the volume: a complete copy of the primary is moved there in one step.
      out += render_service_header(servers[i].name, "postgres:${POSTGRESQL_VERSION:?}", "999:999");
      EnvMap environment{{"PGDATA", "/var/lib/postgresql/data/pgdata"},
                         {"POSTGRES_INITDB_ARGS", "--data-checksums"},
                         {"POSTGRES_PASSWORD_FILE", "/run/secrets/database_password"}};
      if (replica)
        environment.insert({{"PRIMARY", servers[0].name}, {"REPLICA", replication_slot_name(servers[i].host)}});
      out += render_environment(environment);
      const bool tls = topology_.security.tls.enabled;
      if (replica || tls)
        out += fmt::format("    entrypoint: [bash, /config/{}.sh]\n", replica ? "replica" : "primary");
      out += "    command: [postgres, -c, config_file=/config/postgresql.conf]\n";
      out += "    tmpfs: [/tmp, \"/run/postgresql:uid=999,gid=999,mode=0755\"]\n    shm_size: 256m\n";
      out += fmt::format("    secrets: [database_password{}{}]\n", servers.size() > 1 ? ", replication_password" : "",
                         tls ? ", tls.pem, tls.pem.key" : "");
      out += "    volumes:\n" + add_volume(servers[i].name, "/var/lib/postgresql/data");
      out += render_config_mount("postgresql", "/config");
      if (!replica) out += render_config_mount("postgresql/first.sql", "/docker-entrypoint-initdb.d/first.sql");
      // Checked over TCP, because PostgreSQL listens only on the socket during its setup. With an existing user,
      // because failed logins would be logged.
      out += render_healthcheck(
          "    ", {"CMD", "pg_isready", "-q", "-h", "127.0.0.1", "-U", database.username, "-d", database.database},
          "5s", "3s", 20);
      if (replica) out += "    depends_on:\n" + render_depends_on({servers[0]}, "service_healthy");
      out += "    stop_signal: SIGINT\n    stop_grace_period: 60s\n";
      out += render_limits("    ", "${DATABASE_CPUS:?}", "${DATABASE_MEMORY:?}", 512);
    }
    return out;
  }

  // Redis or Sentinel, which use the same image. A replica or Sentinel gets the name of the first primary.
  std::string render_redis_service(const ContainerService& service, std::string_view entrypoint, std::string_view port,
                                   std::string_view memory) {
    const ContainerService& primary = services_.caches.front();
    std::string out = render_service_header(service.name, "redis:${REDIS_VERSION:?}", "999:999");
    out += fmt::format("    entrypoint: [sh, /config/{}]\n", entrypoint);
    if (service.name != primary.name) out += render_environment({{"PRIMARY", primary.name}});
    const bool tls = uses_tls(topology_, *topology_.cache);
    out += fmt::format("    secrets: [cache_password{}]\n    volumes:\n", tls ? ", tls.pem, tls.pem.key" : "");
    out += add_volume(service.name, "/data") + render_config_mount("redis", "/config");
    out += render_healthcheck(
        "    ",
        {"CMD-SHELL", fmt::format("REDISCLI_AUTH=\"$(cat /run/secrets/cache_password)\" redis-cli"
                                  "{} -p {} ping | grep -q PONG",
                                  tls ? fmt::format(" --tls --cacert {}", kContainerCertificatePath) : "", port)});
    if (service.name != primary.name) out += "    depends_on:\n" + render_depends_on({primary}, "service_healthy");
    return out + render_limits("    ", "1", memory, 64);
  }

  static std::string render_environment(const EnvMap& values) {
    return "    environment:\n" + render_env_entries("      ", values);
  }

  std::string render_monitoring() {
    std::string out;
    const auto http_healthcheck = [](Port port, std::string_view path) {
      return render_healthcheck(
          "    ", {"CMD", "wget", "-q", "-O", "/dev/null", fmt::format("http://127.0.0.1:{}{}", port, path)});
    };
    if (const auto& prometheus = topology_.prometheus) {
      out += render_service_header("prometheus", "prom/prometheus:${PROMETHEUS_VERSION:?}", "65534:65534");
      out += fmt::format(
          "    command:\n      - --config.file=/etc/prometheus/prometheus.yml\n      - "
          "--storage.tsdb.path=/prometheus\n"
          "      - {}\n",
          double_quote("--storage.tsdb.retention.time=" + topology_.monitoring.retention));
      out += render_loopback_port(ports_, prometheus->port, 9090);
      out += "    volumes:\n" + add_volume("prometheus", "/prometheus") +
             render_config_mount("prometheus", "/etc/prometheus");
      out += http_healthcheck(9090, "/-/ready");
      if (topology_.alertmanager) out += "    depends_on:\n      alertmanager: {condition: service_started}\n";
      out += render_limits("    ", "1", "${PROMETHEUS_MEMORY:?}", 128);
    }
    if (const auto& alertmanager = topology_.alertmanager) {
      out += render_service_header("alertmanager", "prom/alertmanager:${ALERTMANAGER_VERSION:?}", "65534:65534");
      out +=
          "    command:\n      - --config.file=/etc/alertmanager/alertmanager.yml\n      - "
          "--storage.path=/alertmanager\n"
          "      - --cluster.listen-address=\n";
      out += render_loopback_port(ports_, alertmanager->port, 9093);
      out += "    volumes:\n" + add_volume("alertmanager", "/alertmanager") +
             render_config_mount("alertmanager", "/etc/alertmanager");
      out += http_healthcheck(9093, "/-/ready") + render_limits("    ", "1", "256m", 128);
    }
    if (const auto& grafana = topology_.grafana) {
      out += render_service_header("grafana", "grafana/grafana:${GRAFANA_VERSION:?}", "472:0");
      // Disables all requests of Grafana to the internet.
      out += render_environment({{"GF_SECURITY_ADMIN_PASSWORD__FILE", "/run/secrets/grafana_admin_password"},
                                 {"GF_PATHS_PROVISIONING", "/config"},
                                 {"GF_ANALYTICS_REPORTING_ENABLED", "false"},
                                 {"GF_ANALYTICS_CHECK_FOR_UPDATES", "false"},
                                 {"GF_ANALYTICS_CHECK_FOR_PLUGIN_UPDATES", "false"},
                                 {"GF_PLUGINS_PREINSTALL_DISABLED", "true"}});
      out += "    secrets: [grafana_admin_password]\n    tmpfs: [/tmp]\n";
      out += render_loopback_port(ports_, grafana->port, 3000);
      out += "    volumes:\n" + add_volume("grafana", "/var/lib/grafana") + render_config_mount("grafana", "/config");
      out += http_healthcheck(3000, "/api/health");
      if (topology_.prometheus) out += "    depends_on:\n      prometheus: {condition: service_started}\n";
      out += render_limits("    ", "1", "512m", 128);
    }
    return out;
  }

  const Topology& topology_;
  ContainerServices services_;
  HostPortAllocator ports_;
  std::vector<std::string> volumes_;
};

}  // namespace

bool uses_compose_backup_directory(const Topology& topology) {
  const auto is_set = [&](const std::string& setting, std::string_view unless) {
    const auto differs = [&](const EnvMap& values, const std::string& name) {
      const auto found = values.find(name);
      return found != values.end() && found->second != unless;
    };
    return differs(topology.app.settings, setting) ||
           differs(topology.container.environment, setting_to_env_name(setting));
  };
  return !is_set("backup.storage.path", "") && !is_set("backup.storage.type", "local");
}

EnvMap container_node_environment(const Topology& topology, const std::string& host) {
  const ContainerServices services = list_container_services(topology);
  const auto position = std::ranges::find(services.nodes, host, &ContainerService::host) - services.nodes.begin();
  EnvMap environment = own_node_env(topology, services, static_cast<std::size_t>(position));
  environment.merge(common_node_env(topology, services));
  return environment;
}

std::string render_compose_file(const Topology& topology) {
  return ComposeRenderer(topology).render();
}

}  // namespace cc::deploy
