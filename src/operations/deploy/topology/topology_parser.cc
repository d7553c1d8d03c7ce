// Reads topology.yaml, section by section. topology_validator.cc checks that the sections fit together.
#include <algorithm>

#include "base/text/text.h"
#include "documents/settings/yaml_field_reader.h"
#include "operations/deploy/files/node_files.h"
#include "operations/deploy/topology/errors.h"
#include "operations/deploy/topology/topology.h"
#include "operations/deploy/topology/topology_monitoring.h"
#include "operations/deploy/topology/topology_node_settings.h"
#include "operations/deploy/topology/topology_validator.h"

namespace cc::deploy {
namespace {

void read_ssh(YamlFieldReader& fields, SshOptions& ssh) {
  fields.read("user", ssh.user);
  fields.read("port", ssh.port);
  fields.read("key", ssh.key_file);
  fields.read("jump", ssh.jump_host);
}

void read_hosts(YamlFieldReader& root, Topology& topology) {
  SshOptions common;
  root.read_section("ssh", [&](YamlFieldReader& fields) { read_ssh(fields, common); });
  root.require("hosts", "hosts: {app1: {address: 10.0.0.21}}");
  root.read_map("hosts", [&](const std::string& name, YamlFieldReader& fields) {
    Host host{.name = name, .address = {}, .ssh = common};
    fields.read("address", host.address);
    fields.read("local", host.local);
    fields.read_section("ssh", [&](YamlFieldReader& ssh) { read_ssh(ssh, host.ssh); });
    if (host.local && host.address.empty()) host.address = "127.0.0.1";
    topology.hosts.push_back(std::move(host));
  });
}

// A component that is present in the file gets its defaults.
template <class Component>
void read_component(YamlFieldReader& components, std::string_view name, std::optional<Component>& out,
                    const std::function<void(YamlFieldReader&, Component&)>& read_fields) {
  components.read_section(name, [&](YamlFieldReader& fields) { read_fields(fields, out.emplace()); });
}

void read_load_balancer(YamlFieldReader& fields, LoadBalancerSpec& balancer) {
  fields.require("hosts", "[lb1, lb2]");
  fields.read("hosts", balancer.hosts);
  fields.read("tls_port", balancer.tls_port);
  fields.read("port", balancer.port);
  fields.read("stats_port", balancer.stats_port);
  fields.read("apollo_port", balancer.apollo_port);
  fields.read("spring_port", balancer.spring_port);
  fields.read("virtual_address", balancer.virtual_address);
  fields.read("interface", balancer.interface);
  fields.read("router_id", balancer.router_id);
}

void read_app(YamlFieldReader& fields, AppSpec& app) {
  fields.require("hosts", "[app1, app2, app3]");
  fields.read("hosts", app.hosts);
  fields.read("port", app.port);
  fields.read("raft_port", app.raft_port);
  fields.read("metrics_port", app.metrics_port);
  fields.read("data_dir", app.data_dir);
  read_node_settings(fields, "settings", app.settings);
  fields.read_section("host_settings", [&](YamlFieldReader& by_host) {
    for (const std::string& host : app.hosts) {
      std::map<std::string, std::string> settings;
      read_node_settings(by_host, host, settings);
      if (!settings.empty()) app.host_settings.emplace(host, std::move(settings));
    }
  });
}

void read_database(YamlFieldReader& fields, DatabaseSpec& database) {
  fields.require("primary", "db1");
  fields.read("primary", database.primary);
  fields.read("replicas", database.replicas);
  fields.read("port", database.port);
  fields.read("database", database.database);
  fields.read("username", database.username);
  fields.read("settings", database.settings);
}

void read_cache(YamlFieldReader& fields, CacheSpec& cache) {
  fields.require("primary", "cache1");
  fields.read("primary", cache.primary);
  fields.read("replicas", cache.replicas);
  fields.read("sentinels", cache.sentinels);
  fields.read("port", cache.port);
  fields.read("sentinel_port", cache.sentinel_port);
  fields.read("primary_name", cache.primary_name);
  fields.read("max_memory", cache.max_memory);
  fields.read("tls", cache.tls);
}

void read_components(YamlFieldReader& components, Topology& topology) {
  read_component<LoadBalancerSpec>(components, "load_balancer", topology.load_balancer, read_load_balancer);
  components.require("app", "app: {hosts: [app1]}");
  components.read_section("app", [&](YamlFieldReader& fields) { read_app(fields, topology.app); });
  read_component<DatabaseSpec>(components, "database", topology.database, read_database);
  read_component<CacheSpec>(components, "cache", topology.cache, read_cache);
  read_component<PrometheusSpec>(components, "prometheus", topology.prometheus,
                                 [](YamlFieldReader& fields, PrometheusSpec& prometheus) {
                                   fields.require("host", "monitor1");
                                   fields.read("host", prometheus.host);
                                   fields.read("port", prometheus.port);
                                 });
  read_component<AlertmanagerSpec>(components, "alertmanager", topology.alertmanager,
                                   [](YamlFieldReader& fields, AlertmanagerSpec& alertmanager) {
                                     fields.require("host", "monitor1");
                                     fields.read("host", alertmanager.host);
                                     fields.read("port", alertmanager.port);
                                   });
  read_component<GrafanaSpec>(components, "grafana", topology.grafana,
                              [](YamlFieldReader& fields, GrafanaSpec& grafana) {
                                fields.require("host", "monitor1");
                                fields.read("host", grafana.host);
                                fields.read("port", grafana.port);
                                fields.read("package", grafana.package);
                                fields.read("repository", grafana.repository);
                                fields.read("key_fingerprint", grafana.key_fingerprint);
                              });
  read_component<ExportersSpec>(components, "exporters", topology.exporters,
                                [](YamlFieldReader& fields, ExportersSpec& exporters) {
                                  fields.read("node_port", exporters.node_port);
                                  fields.read("postgres_port", exporters.postgres_port);
                                  fields.read("redis_port", exporters.redis_port);
                                });
}

Result<HostRequirements::Dependency::Type> parse_dependency_type(std::string_view text) {
  using DependencyType = HostRequirements::Dependency::Type;
  if (text == "database") return DependencyType::database;
  if (text == "cache") return DependencyType::cache;
  if (text == "message_queue") return DependencyType::message_queue;
  if (text == "monitoring") return DependencyType::monitoring;
  return fail(errors::UnknownDependencyType{.type = text});
}

void read_requirements(YamlFieldReader& fields, HostRequirements& requirements) {
  fields.read_section("hardware", [&](YamlFieldReader& hardware) {
    auto& [cpu, memory, disk, network] = requirements.hardware;
    hardware.read_section("cpu", [&](YamlFieldReader& nested) {
      nested.read("cores", cpu.cores);
      nested.read("threads", cpu.threads);
      nested.read("frequency", cpu.frequency_ghz);
    });
    hardware.read_section("memory", [&](YamlFieldReader& nested) {
      nested.read("total", memory.total_gb);
      nested.read("swap", memory.swap_gb);
    });
    hardware.read_section("disk", [&](YamlFieldReader& nested) {
      nested.read("total", disk.total_gb);
      nested.read("iops", disk.iops);
      nested.read("bandwidth", disk.mb_per_second);
    });
    hardware.read_section("network", [&](YamlFieldReader& nested) {
      nested.read("bandwidth", network.bandwidth_mbps);
      nested.read("latency", network.latency_ms);
    });
  });
  fields.read_section("software", [&](YamlFieldReader& software) {
    auto& [os, runtime, dependencies] = requirements.software;
    software.read_section("os", [&](YamlFieldReader& nested) {
      nested.read("name", os.name);
      nested.read("architecture", os.architecture);
      nested.read_with_parser<VersionRange>("version", os.version, VersionRange::parse);
    });
    software.read_section("runtime", [&](YamlFieldReader& nested) {
      nested.read_with_parser<VersionRange>("libc", runtime.libc, VersionRange::parse);
      nested.read_with_parser<VersionRange>("libstdc++", runtime.libstdcxx, VersionRange::parse);
      nested.read_with_parser<VersionRange>("kernel", runtime.kernel, VersionRange::parse);
    });
    software.read_list("dependencies", [&](YamlFieldReader& nested) {
      HostRequirements::Dependency dependency;
      nested.require("name", "postgresql");
      nested.read("name", dependency.name);
      nested.read_with_parser<VersionRange>("version", dependency.version, VersionRange::parse);
      nested.read_with_parser<HostRequirements::Dependency::Type>("type", dependency.type, parse_dependency_type);
      dependencies.push_back(std::move(dependency));
    });
  });
}

void read_container(YamlFieldReader& fields, ContainerSpec& container) {
  fields.read("base_image", container.base_image);
  if (fields.has("ports")) container.ports.clear();
  fields.read_list("ports", [&](YamlFieldReader& nested) {
    auto& port = container.ports.emplace_back();
    nested.require("container_port", "8848");
    nested.read("container_port", port.container_port);
    port.host_port = port.container_port;
    nested.read("host_port", port.host_port);
    nested.read("protocol", port.protocol);
    if (port.protocol != "tcp" && port.protocol != "udp") nested.add_error("protocol", errors::TopologyNotProtocol{});
  });
  fields.read_list("volumes", [&](YamlFieldReader& nested) {
    auto& volume = container.volumes.emplace_back();
    nested.require("host_path", "./data");
    nested.require("container_path", "/data");
    nested.read("host_path", volume.host_path);
    nested.read("container_path", volume.container_path);
    nested.read("read_only", volume.read_only);
  });
  fields.read("environment", container.environment);
  fields.read_section("health_check", [&](YamlFieldReader& nested) {
    std::vector<std::string>& command = container.health_check.command;
    nested.read("command", command);
    // A list can also be written as in a compose file.
    if (!command.empty() && (command[0] == "CMD" || (command[0] == "CMD-SHELL" && command.size() <= 2)))
      command.erase(command.begin());
    if (command.empty() || trim(command[0]).empty() || command[0].contains('\n'))
      nested.add_error("command", errors::TopologyNotCommand{});
    nested.read("interval", container.health_check.interval);
    nested.read("timeout", container.health_check.timeout);
    nested.read("retries", container.health_check.retries);
  });
}

Result<TlsSpec::PlainHttp> parse_plain_http(std::string_view text) {
  if (text == "refuse") return TlsSpec::PlainHttp::refuse;
  if (text == "serve") return TlsSpec::PlainHttp::serve;
  return fail(errors::UnknownPlainHttpMode{});
}

void read_tls_identity(YamlFieldReader& fields, std::vector<std::string>& names, std::string& certificate_file,
                       std::string& key_file) {
  fields.read("names", names);
  fields.read("certificate_file", certificate_file);
  fields.read("key_file", key_file);
  if (certificate_file.empty() != key_file.empty())
    fields.add_error("certificate_file", errors::TopologyCertificateWithoutKey{});
}

void read_site(YamlFieldReader& fields, Site& site) {
  fields.require("observers", "[far1, far2]");
  fields.read("observers", site.observers);
  fields.read("environments", site.environments);
  read_component<LoadBalancerSpec>(fields, "load_balancer", site.load_balancer, read_load_balancer);
  read_node_settings(fields, "settings", site.settings);
  fields.read_section("tls", [&](YamlFieldReader& nested) {
    read_tls_identity(nested, site.tls_names, site.certificate_file, site.key_file);
  });
}

void read_security(YamlFieldReader& fields, SecuritySpec& security) {
  fields.read("secrets_dir", security.secrets_dir);
  fields.read("node_certificates", security.node_certificates);
  fields.read_section("tls", [&](YamlFieldReader& nested) {
    nested.read("enabled", security.tls.enabled);
    nested.read_with_parser<TlsSpec::PlainHttp>("plain_http", security.tls.plain_http, parse_plain_http);
    read_tls_identity(nested, security.tls.names, security.tls.certificate_file, security.tls.key_file);
  });
}

void read_all_sections(YamlFieldReader& root, Topology& topology) {
  root.require("name", "name: shop");
  root.read("name", topology.name);
  read_hosts(root, topology);
  root.require("components", "components: {app: {hosts: [app1]}}");
  root.read_section("components", [&](YamlFieldReader& components) { read_components(components, topology); });
  root.read_map("sites", [&](const std::string& name, YamlFieldReader& fields) {
    read_site(fields, topology.sites.emplace_back(Site{.name = name}));
  });
  root.read_section("external", [&](YamlFieldReader& fields) { read_external_servers_section(fields, topology); });
  root.read("packages", topology.packages_dir);
  root.read_section("requirements", [&](YamlFieldReader& fields) { read_requirements(fields, topology.requirements); });
  root.read_section("monitoring",
                    [&](YamlFieldReader& fields) { read_monitoring_section(fields, topology.monitoring); });
  topology.security.node_certificates = !topology.sites.empty();
  root.read_section("security", [&](YamlFieldReader& fields) { read_security(fields, topology.security); });
  root.read_section("backup", [&](YamlFieldReader& fields) { read_backup_section(fields, topology.app); });
  root.read_section("container", [&](YamlFieldReader& fields) { read_container(fields, topology.container); });
}

// Whether any node has a value for the setting.
bool is_configured(const AppSpec& app, const std::string& setting) {
  return std::ranges::any_of(
      app.hosts, [&](const std::string& host) { return !configured_node_settings(app, host)[setting].empty(); });
}

}  // namespace

const Host* Topology::find_host(std::string_view host_name) const {
  for (const Host& host : hosts) {
    if (host.name == host_name) return &host;
  }
  return nullptr;
}

const Host& Topology::host(std::string_view host_name) const {
  return *find_host(host_name);
}

bool is_host_listed(std::string_view host, const std::vector<std::string>& hosts) {
  return std::ranges::find(hosts, host) != hosts.end();
}

std::vector<std::string> database_hosts(const DatabaseSpec& database) {
  std::vector<std::string> hosts{database.primary};
  hosts.insert(hosts.end(), database.replicas.begin(), database.replicas.end());
  return hosts;
}

std::vector<std::string> cache_hosts(const CacheSpec& cache) {
  std::vector<std::string> hosts{cache.primary};
  hosts.insert(hosts.end(), cache.replicas.begin(), cache.replicas.end());
  return hosts;
}

std::map<std::string, std::string> configured_node_settings(const AppSpec& app, std::string_view host) {
  std::map<std::string, std::string> settings = app.settings;
  const auto overrides = app.host_settings.find(std::string(host));
  if (overrides == app.host_settings.end()) return settings;
  for (const auto& [name, value] : overrides->second)
    override_setting(settings, name, value);
  return settings;
}

bool has_external_database(const Topology& topology) {
  return !topology.database && is_configured(topology.app, "database.host");
}

bool has_external_cache(const Topology& topology) {
  return !topology.cache &&
         (is_configured(topology.app, "cache.host") || is_configured(topology.app, "cache.sentinels"));
}

Result<Topology> parse_topology(std::string_view text, std::string_view file_name) {
  Topology topology;
  YamlErrorCollector yaml_errors(file_name);
  TRYV(YamlFieldReader::read_document(text, yaml_errors, {.wrong_type_message = errors::TopologyWithoutSections{}},
                                      [&](YamlFieldReader& root) { read_all_sections(root, topology); }));
  validate_topology(topology, yaml_errors);
  TRYV(yaml_errors.to_result());
  return topology;
}

}  // namespace cc::deploy
