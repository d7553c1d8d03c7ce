#include "operations/deploy/files/node_service.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/system/host_port.h"
#include "base/text/replace_all.h"
#include "base/text/text.h"
#include "operations/deploy/files/cache.h"
#include "operations/deploy/files/database.h"
#include "operations/deploy/files/listen_address.h"
#include "operations/deploy/files/load_balancer.h"
#include "operations/deploy/files/monitoring.h"
#include "operations/deploy/files/node_files.h"
#include "operations/deploy/files/render_util.h"
#include "operations/deploy/files/rendered_files.h"
#include "operations/deploy/files/tls_files.h"
#include "operations/deploy/steps/shell_script.h"
#include "operations/deploy/topology/node_ids.h"

namespace cc::deploy {
namespace {

constexpr std::string_view kSecretsDirectory = "/etc/config-center/secrets/";
// Read by the leader when the cluster is created, so every voter has it.
constexpr std::string_view kAdministratorFile = "/etc/config-center/secrets/administrator.env";
constexpr std::string_view kNodeCertificate = "/etc/config-center/tls/host";
constexpr std::string_view kRaftCertificate = "/etc/config-center/tls/raft";
constexpr std::string_view kDefaultDataDirectory = "/var/lib/config-center";

// Lists, written with one value per line.
constexpr std::array<std::string_view, 5> kListSettings = {"cache.sentinels", "database.host", "raft.peers",
                                                           "server.tls.plain_http_from", "server.trusted_proxies"};

bool is_secret_variable(std::string_view name) {
  constexpr std::array<std::string_view, 5> kMarkers = {"SECRET", "PASSWORD", "KEY", "CREDENTIALS", "TOKEN"};
  return std::ranges::any_of(kMarkers, [&](std::string_view marker) { return name.contains(marker); });
}

std::set<std::string> collect_inline_secrets(const Topology& topology) {
  std::set<std::string> secrets;
  const auto add = [&](const NodeSettings& settings) {
    for (const auto& [name, value] : settings)
      if (is_secret_setting(name) && !value.empty()) secrets.insert(value);
  };
  add(topology.app.settings);
  for (const auto& [host, settings] : topology.app.host_settings)
    add(settings);
  for (const Site& site : topology.sites)
    add(site.settings);
  for (const auto& [name, value] : topology.container.environment)
    if (is_secret_variable(name) && !value.empty()) secrets.insert(value);
  return secrets;
}

// --- settings of a node ---

// The value of raft.peers: the initial members, including removed ones.
std::string format_initial_peers(const Topology& topology) {
  if (topology.app.initial_members.empty()) return format_voters(topology);
  std::string list;
  for (const auto& [number, address] : topology.app.initial_members)
    list += fmt::format("{}{}@{}", list.empty() ? "" : ",", number, address);
  return list;
}

std::string join_endpoints(const Topology& topology, const std::vector<std::string>& host_names, Port port) {
  std::string out;
  for (const std::string& name : host_names)
    out += fmt::format("{}{}", out.empty() ? "" : ",", format_host_and_port(topology.host(name).address, port));
  return out;
}

void add_database_settings(NodeSettings& settings, const Topology& topology, const Secrets& secrets) {
  const DatabaseSpec& database = *topology.database;
  // In the order of the topology. Nodes find the primary among them, so a failover does not change the settings.
  std::vector<std::string> hosts;
  for (const Host& host : topology.hosts)
    if (topology.runs_database(host.name)) hosts.push_back(host.name);
  settings["database.host"] = join_endpoints(topology, hosts, database.port);
  settings["database.username"] = database.username;
  settings["database.database"] = database.database;
  settings["database.password"] = secrets.database_password;
  settings["database.sslmode"] = postgres_sslmode(topology);
  if (postgres_sslmode(topology) == "verify-full") settings["database.root_certificate"] = kInstalledCaFile;
}

void add_cache_settings(NodeSettings& settings, const Topology& topology, const Secrets& secrets) {
  const CacheSpec& cache = *topology.cache;
  settings["cache.password"] = secrets.cache_password;
  if (uses_tls(topology, cache)) {
    settings["cache.tls.enabled"] = "true";
    settings["cache.tls.ca_file"] = kInstalledCaFile;
  }
  if (cache.sentinels.empty()) {
    settings["cache.host"] = topology.host(cache.primary).address;
    settings["cache.port"] = std::to_string(cache.port);
  } else {
    settings["cache.sentinels"] = join_endpoints(topology, cache.sentinels, cache.sentinel_port);
    settings["cache.sentinel_primary"] = cache.primary_name;
    settings["cache.sentinel_password"] = secrets.cache_password;
  }
}

// Plain HTTP is used by commands on the host, and by load balancers until they have read their new settings. So an
// installation is switched to TLS node by node, without downtime.
void add_tls_settings(NodeSettings& settings, const Topology& topology) {
  const TlsSpec& tls = topology.security.tls;
  if (!tls.enabled) return;
  settings["server.tls.certificate_file"] = fmt::format("{}.pem", kNodeCertificate);
  settings["server.tls.key_file"] = fmt::format("{}.key", kNodeCertificate);
  std::string from = "127.0.0.1,::1";
  if (const auto& balancer = topology.load_balancer) {
    for (const std::string& host : balancer->hosts) {
      const std::string& address = topology.host(host).address;
      if (is_ip_address(address) && address != "127.0.0.1" && address != "::1") from += "," + address;
    }
  } else if (tls.serves_plain_http()) {
    from = "all";
  }
  settings["server.tls.plain_http_from"] = from;
  settings["monitoring.tls"] = "true";
}

// Load balancers send the client addresses with the PROXY protocol. The operator's proxies are trusted in addition.
void add_trusted_proxies(NodeSettings& settings, const Topology& topology) {
  if (!uses_proxy_protocol(topology)) return;
  std::string& list = settings["server.trusted_proxies"];
  for (const std::string& host : topology.load_balancer->hosts) {
    const std::string& address = topology.host(host).address;
    if (is_ip_address(address)) list += (list.empty() ? "" : ",") + address;
  }
}

void add_observer_environments(NodeSettings& settings, const Topology& topology) {
  std::vector<std::string> parts;
  for (const Site& site : topology.sites) {
    for (const std::string& host : site.observers) {
      if (!site.environments.empty())
        parts.push_back(fmt::format("{}={}", node_id(topology, host), fmt::join(site.environments, ",")));
    }
  }
  if (!parts.empty()) settings["raft.observer_environments"] = fmt::format("{}", fmt::join(parts, "; "));
}

NodeSettings derived_settings(const Topology& topology, const Secrets& secrets, const Host& host) {
  NodeSettings settings{
      {"app_env", "production"},
      {"data_dir", topology.app.data_dir},
      // The load balancers and Prometheus connect from other hosts.
      {"server.host", host.address.contains(':') ? "::" : "0.0.0.0"},
      {"server.port", std::to_string(topology.app.port)},
      {"monitoring.prometheus_port", std::to_string(topology.app.metrics_port)},
      {"raft.secret", secrets.raft_secret},
  };
  if (!secrets.secondary_raft_secret.empty()) settings["raft.previous_secret"] = secrets.secondary_raft_secret;
  if (topology.app.site.empty()) {  // observers get the public keys and their data keys from the leader
    settings["security.encryption_key"] = secrets.encryption_key;
    add_observer_environments(settings, topology);
    settings["security.jwt_secret"] = secrets.jwt_secret;
    if (!secrets.secondary_jwt_secret.empty()) settings["security.previous_jwt_secret"] = secrets.secondary_jwt_secret;
  }
  if (topology.security.node_certificates) {
    settings["raft.tls.certificate_file"] = fmt::format("{}.pem", kRaftCertificate);
    settings["raft.tls.key_file"] = fmt::format("{}.key", kRaftCertificate);
    settings["raft.tls.ca_file"] = fmt::format("{}-ca.pem", kRaftCertificate);
  }
  add_tls_settings(settings, topology);
  if (topology.database) add_database_settings(settings, topology, secrets);
  if (topology.cache) add_cache_settings(settings, topology, secrets);
  return settings;
}

// Clients without a token use the host names of the load balancers, which are not in the nodes' certificates.
void add_anonymous_hosts(NodeSettings& settings, const Topology& topology) {
  const auto open = settings.find("security.anonymous_read");
  if (open == settings.end() || open->second != "true") return;
  std::string names;
  for (const std::string& name : topology.security.tls.names)
    if (!is_ip_address(name)) names += (names.empty() ? "" : ",") + name;
  if (!names.empty()) settings.try_emplace("security.anonymous_hosts", names);
}

// All settings, with the values of the secrets.
NodeSettings effective_node_settings(const Topology& topology, const Secrets& secrets, const Host& host) {
  const AppSpec& app = topology.app;
  NodeSettings settings = derived_settings(topology, secrets, host);
  for (const auto& [name, value] : configured_node_settings(app, host.name))
    override_setting(settings, name, value);
  if (std::string backups = local_backup_directory(app, host.name); app.site.empty() && !backups.empty())
    settings["backup.storage.path"] = std::move(backups);
  add_trusted_proxies(settings, topology);
  add_anonymous_hosts(settings, topology);
  // Node IDs are computed only from the topology, because all nodes must use the same ones.
  settings["raft.node_id"] = std::to_string(node_id(topology, host.name));
  settings["raft.address"] = format_host_and_port(host.address, app.raft_port);
  if (is_host_listed(host.name, app.joined_hosts)) {
    settings["raft.join"] = "true";
  } else {
    settings["raft.peers"] = format_initial_peers(topology);
  }
  return settings;
}

// --- settings as files ---

// Names, numbers and addresses are written without quotes, other values with them.
std::string yaml_scalar(std::string_view text) {
  const auto is_letter = [](char c) {
    return (to_ascii_lower(c) >= 'a' && to_ascii_lower(c) <= 'z') || (c >= '0' && c <= '9');
  };
  const bool plain =
      !text.empty() && (is_letter(text.front()) || text.front() == '/') && text.back() != ':' &&
      !equals_ignore_case(text, "null") &&
      std::ranges::all_of(text, [&](char c) { return is_letter(c) || std::string_view("._/@:+-").contains(c); });
  if (plain) return std::string(text);
  std::string quoted = "\"";
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (c == '"' || c == '\\') {
      quoted += {'\\', c};
    } else if (byte < ' ' || byte == 0x7f) {
      quoted += fmt::format("\\x{:02x}", byte);
    } else {
      quoted += c;
    }
  }
  return quoted + '"';
}

std::string render_yaml_member(std::string_view indent, std::string_view name, std::string_view setting,
                               std::string_view value) {
  std::string text = fmt::format("{}{}:", indent, yaml_scalar(name));
  if (std::ranges::find(kListSettings, setting) == kListSettings.end())
    return text + fmt::format(" {}\n", yaml_scalar(value));
  text += '\n';
  for (const std::string_view member : split(value, ','))
    text += fmt::format("{}  - {}\n", indent, yaml_scalar(trim(member)));
  return text;
}

// Settings without a section come first, then one section after the other.
std::string render_node_settings(const NodeSettings& settings) {
  std::string text = generated_file_header(
      "Own settings go into components.app.settings of topology.yaml, those of one host into host_settings.\n"
      "# What there is: config-center node settings reference. What is in force: config-center node settings show " +
      std::string(kNodeSettingsPath));
  for (const auto& [name, value] : settings) {
    if (!name.contains('.')) text += render_yaml_member("", name, name, value);
  }
  std::string_view section;
  for (const auto& [name, value] : settings) {
    const std::size_t dot = name.find('.');
    if (dot == std::string::npos) continue;
    const std::string_view prefix = std::string_view(name).substr(0, dot);
    if (prefix != section) text += fmt::format("\n{}:\n", prefix);
    section = prefix;
    text += render_yaml_member("  ", std::string_view(name).substr(dot + 1), name, value);
  }
  return text;
}

// The maximum time for a stop according to the settings, plus a minute for slow disks.
std::chrono::seconds compute_stop_timeout(const NodeSettings& settings) {
  std::chrono::milliseconds total = std::chrono::seconds(60);
  for (const char* name : {"server.drain", "server.stop_timeout"}) {
    const auto it = settings.find(name);
    if (it == settings.end()) continue;
    if (const auto duration = parse_duration(it->second)) total += *duration;
  }
  return std::max(std::chrono::ceil<std::chrono::seconds>(total), std::chrono::seconds(90));
}

// Creates the directory before the node starts. "-": the directory may be missing at that time, since systemd also
// applies ReadWritePaths to this first command.
std::string render_writable_dir(const std::string& directory) {
  return fmt::format(
      "ExecStartPre=+/usr/bin/install -d -m 0700 -o {user} -g {user} {directory}\nReadWritePaths=-{directory}\n",
      fmt::arg("user", kNodeUser), fmt::arg("directory", directory));
}

// systemd creates the default data directory.
std::string render_data_dirs(const NodeSettings& settings) {
  const std::string& data = settings.at("data_dir");
  std::string out = data == kDefaultDataDirectory ? "StateDirectory=config-center\nStateDirectoryMode=0700\n"
                                                  : render_writable_dir(data);
  const auto type = settings.find("backup.storage.type");
  const auto path = settings.find("backup.storage.path");
  const bool in_directory = type == settings.end() || type->second == "local";
  if (in_directory && path != settings.end() && path->second.starts_with('/') && !path->second.starts_with(data + "/"))
    out += render_writable_dir(path->second);
  // "-": after a rollback, the release may lack this command.
  if (path != settings.end())
    out += fmt::format("ExecStartPre=-{} deploy move-backups {} --config {}\n", kBinaryPath, data, kNodeSettingsPath);
  return out;
}

std::string render_capabilities(const AppSpec& app) {
  const bool privileged_port = std::min({app.port, app.raft_port, app.metrics_port}) < 1024;
  return privileged_port ? "# For a port below 1024.\nCapabilityBoundingSet=CAP_NET_BIND_SERVICE\n"
                           "AmbientCapabilities=CAP_NET_BIND_SERVICE\n"
                         : "CapabilityBoundingSet=\nAmbientCapabilities=\n";
}

std::string render_node_unit(const Topology& topology, const NodeSettings& settings) {
  const std::string& directory = settings.at("data_dir");
  return generated_file_header("Own settings: systemctl edit config-center") +
         fmt::format(
             R"([Unit]
Description=Node of the configuration center {name}
Wants=network-online.target
After=network-online.target
RequiresMountsFor={directory}
# It is started again for as long as it takes: what it lacks (a disk, a name, a network) may come back at night.
StartLimitIntervalSec=0

[Service]
Type=notify
NotifyAccess=main
User={user}
Group={user}
EnvironmentFile=-{administrator}
ExecStart={binary} serve --config {settings_file}
# The log level and the TLS files, read again.
ExecReload=/bin/kill -HUP $MAINPID
Restart=on-failure
RestartSec=3s
# The first start of a group lasts until all its nodes are there: start the others.
TimeoutStartSec=infinity
# Leadership handed over, server.drain, running requests.
TimeoutStopSec={stop}s
{data_folder}UMask=0077

# Each client that waits for a change holds one.
LimitNOFILE=524288
# Memory holds secrets.
LimitCORE=0
TasksMax=4096
OOMScoreAdjust=-200

NoNewPrivileges=yes
ProtectSystem=strict
ProtectHome=yes
PrivateTmp=yes
PrivateDevices=yes
ProtectHostname=yes
ProtectClock=yes
ProtectKernelTunables=yes
ProtectKernelModules=yes
ProtectKernelLogs=yes
ProtectControlGroups=yes
# Not ProcSubset=pid: the metrics tell since when the process runs, from /proc/uptime.
ProtectProc=invisible
RestrictAddressFamilies=AF_INET AF_INET6 AF_UNIX
RestrictNamespaces=yes
RestrictRealtime=yes
RestrictSUIDSGID=yes
LockPersonality=yes
MemoryDenyWriteExecute=yes
RemoveIPC=yes
SystemCallArchitectures=native
SystemCallFilter=@system-service
SystemCallFilter=~@privileged @resources
# For SCHED_BATCH, which is an eighth more publishes, and to let reads go before expensive work.
SystemCallFilter=sched_setscheduler sched_setattr setpriority
SystemCallErrorNumber=EPERM
{capabilities}
[Install]
WantedBy=multi-user.target
)",
             fmt::arg("name", topology.name), fmt::arg("directory", directory), fmt::arg("user", kNodeUser),
             fmt::arg("binary", kBinaryPath), fmt::arg("administrator", kAdministratorFile),
             fmt::arg("settings_file", kNodeSettingsPath), fmt::arg("stop", compute_stop_timeout(settings).count()),
             fmt::arg("data_folder", render_data_dirs(settings)),
             fmt::arg("capabilities", render_capabilities(topology.app)));
}

}  // namespace

std::string redact_secrets(std::string text, const Topology& topology) {
  for (const std::string& secret : collect_inline_secrets(topology)) {
    // It is written with escapes or line breaks, or is part of another one.
    if (!text.contains(secret)) return "# left out, because it contains secrets\n";
    text = replace_all(text, secret, "***");
  }
  return text;
}

std::string local_backup_directory(const AppSpec& app, std::string_view host) {
  NodeSettings settings = configured_node_settings(app, host);
  if (const auto type = settings.find("backup.storage.type"); type != settings.end() && type->second != "local")
    return "";
  const std::string& path = settings["backup.storage.path"];
  return path.empty() ? std::string(kDefaultBackupDirectory) : path;
}

ShellVariables node_shell_variables() {
  return {{"binary", std::string(kBinaryPath)},
          {"node_unit", std::string(kNodeUnitName)},
          {"node_user", std::string(kNodeUser)},
          {"node_settings", std::string(kNodeSettingsPath)}};
}

std::string leader_check_script(const AppSpec& app) {
  return make_host_script(
      "node", "is_leader",
      {{"metrics_port", std::to_string(app.metrics_port)}, {"metrics_path", std::string(metrics_path(app))}});
}

namespace {

std::string format_voter(const Topology& topology, const std::string& host) {
  return fmt::format("{}@{}", node_id(topology, host),
                     format_host_and_port(topology.host(host).address, topology.app.raft_port));
}

}  // namespace

std::string format_voters(const Topology& topology) {
  std::string list;
  for (const std::string& name : topology.app.hosts)
    list += (list.empty() ? "" : ",") + format_voter(topology, name);
  return list;
}

std::string wait_for_other_voters_script(const Topology& topology, const std::string& host) {
  return make_host_script("node", "wait_for_other_voters",
                          node_shell_variables() + ShellVariables{{"port", std::to_string(topology.app.port)},
                                                                  {"this_voter", format_voter(topology, host)},
                                                                  {"all_voters", format_voters(topology)}});
}

RenderedFiles render_node_files(const Topology& topology, const Secrets& secrets, const Host& host) {
  if (!is_host_listed(host.name, topology.app.hosts)) return {};
  RenderedFiles files;
  if (topology.security.tls.enabled) files = render_certificate_files(secrets, host, kNodeCertificate, kNodeUser);
  if (const auto raft_certificate = secrets.certificates.raft_by_host.find(host.name);
      raft_certificate != secrets.certificates.raft_by_host.end()) {
    std::ranges::move(render_certificate_files(raft_certificate->second, kRaftCertificate, kNodeUser),
                      std::back_inserter(files));
    files.push_back(
        {.path = fmt::format("{}-ca.pem", kRaftCertificate), .content = secrets.certificates.raft_ca_certificate});
  }
  NodeSettings settings = effective_node_settings(topology, secrets, host);
  for (NodeSettingFile& file : extract_setting_files(settings, secrets.local_files, kSecretsDirectory)) {
    files.push_back({.path = fmt::format("{}{}", kSecretsDirectory, file.name),
                     .content = std::move(file.content),
                     .mode = 0600,
                     .owner = std::string(kNodeUser),
                     .is_secret = true});
  }
  if (topology.app.site.empty()) {
    files.push_back({.path = std::string(kAdministratorFile),
                     .content = fmt::format("CONFIG_CENTER_ADMIN_PASSWORD={}\n", secrets.admin_password),
                     .mode = 0600,
                     .owner = std::string(kNodeUser),
                     .is_secret = true});
  }
  // After the secret files, because the validator reads them.
  files.push_back({.path = std::string(kNodeSettingsPath),
                   .content = render_node_settings(settings),
                   .mode = 0640,
                   .owner = std::string(kNodeUser),
                   .validate_command = fmt::format("{} node settings check {{}}", kBinaryPath)});
  files.push_back(
      {.path = "/etc/systemd/system/config-center.service", .content = render_node_unit(topology, settings)});
  return files;
}

}  // namespace cc::deploy
