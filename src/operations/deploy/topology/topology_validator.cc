#include "operations/deploy/topology/topology_validator.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "base/text/text.h"
#include "documents/settings/errors.h"
#include "operations/deploy/files/database.h"
#include "operations/deploy/files/node_files.h"
#include "operations/deploy/topology/debian_releases.h"
#include "operations/deploy/topology/errors.h"
#include "operations/deploy/topology/ports.h"
#include "operations/deploy/topology/sites.h"

namespace cc::deploy {
namespace {

// For names of installations and hosts, which are used in file names and arguments.
bool is_plain_name(std::string_view name) {
  return !name.empty() && name.size() <= 63 && name.front() != '-' && std::ranges::all_of(name, [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '_' ||
           c == '.';
  });
}

// For addresses and similar values in generated files and commands: without characters that end a word or a line.
bool is_shell_safe(std::string_view text) {
  return !text.empty() && std::ranges::none_of(text, [](char c) {
    return static_cast<unsigned char>(c) <= ' ' || std::string_view("\"'\\$`;&|<>(){}#").contains(c);
  });
}

class TopologyValidator {
 public:
  TopologyValidator(const Topology& topology, YamlErrorCollector& errors)
      : topology_(topology), parse_errors_(errors), errors_(errors) {}

  void run() {
    check_installation_name();
    check_hosts();
    check_host_references();
    check_counts();
    check_unquoted_values();
    check_software();
    check_secrets();
    if (topology_.load_balancer) check_load_balancer("components.load_balancer", *topology_.load_balancer);
    check_tls("security.tls", topology_);
    for (const Site& site : topology_.sites)
      check_site(site);
    check_ports();
    check_protocols();
    check_grafana_source();
    check_monitoring();
  }

 private:
  // Adds an error, unless reading this value has already failed.
  void add_error(std::string_view path, const MessageArg& problem) {
    if (parse_errors_.has_error_at(path)) return;
    errors_.add_field_error(path, problem);
  }

  // These names are used in file names and in YAML.
  void check_monitoring() {
    std::set<std::string> jobs;
    for (std::size_t i = 0; i < topology_.monitoring.targets.size(); ++i) {
      const auto& target = topology_.monitoring.targets[i];
      const std::string path = fmt::format("monitoring.metrics.targets.{}", i + 1);
      if (!is_plain_name(target.job)) add_error(path + ".job", errors::TopologyNotName{.text = target.job});
      if (!jobs.insert(target.job).second) add_error(path + ".job", errors::TopologyJobTwice{.name = target.job});
      if (!target.path.empty() && (target.path.front() != '/' || !is_shell_safe(target.path)))
        add_error(path + ".path", errors::TopologyNotUrlPath{.text = target.path});
    }
  }

  void check_installation_name() {
    if (!is_plain_name(topology_.name)) add_error("name", errors::TopologyNotName{.text = topology_.name});
  }

  void check_hosts() {
    if (topology_.hosts.empty()) add_error("hosts", errors::FieldEmpty{});
    std::map<std::string, std::string> by_address;
    for (const Host& host : topology_.hosts) {
      const std::string path = "hosts." + host.name;
      if (!is_plain_name(host.name)) add_error(path, errors::TopologyNotHostName{});
      if (host.address.empty()) {
        add_error(path, errors::TopologyNoAddress{});
      } else if (!is_shell_safe(host.address)) {
        add_error(path + ".address", errors::TopologyNotAddress{.text = host.address});
      } else if (const auto [other, is_new] = by_address.emplace(host.address, host.name); !is_new) {
        add_error(path + ".address", errors::TopologyAddressTwice{.address = host.address, .host = other->second});
      }
      for (const auto& [field, text] : {std::pair("user", host.ssh.user), std::pair("jump", host.ssh.jump_host)}) {
        if (!text.empty() && (!is_shell_safe(text) || text.starts_with('-')))
          add_error(fmt::format("{}.ssh.{}", path, field), errors::TopologyNotValid{.text = text});
      }
    }
  }

  void check_host_reference(const std::string& path, const std::string& name) {
    if (name.empty() || topology_.find_host(name) != nullptr) return;
    std::vector<std::string_view> known;
    known.reserve(topology_.hosts.size());
    for (const Host& host : topology_.hosts)
      known.push_back(host.name);
    const std::string_view suggestion = find_closest_match(name, known);
    if (suggestion.empty()) return add_error(path, errors::TopologyNoHost{.name = name});
    add_error(path, errors::TopologyMisspelledHost{.name = name, .near = suggestion});
  }
  void check_host_references(const std::string& path, const std::vector<std::string>& names) {
    std::set<std::string> seen;
    for (const std::string& name : names) {
      check_host_reference(path, name);
      if (!seen.insert(name).second) add_error(path, errors::TopologyHostTwice{.host = name});
    }
  }
  void check_host_references() {
    check_host_references("components.app.hosts", topology_.app.hosts);
    if (const auto& database = topology_.database) {
      check_host_reference("components.database.primary", database->primary);
      check_host_references("components.database.replicas", database->replicas);
      if (is_host_listed(database->primary, database->replicas))
        add_error("components.database.replicas", errors::TopologyAlreadyPrimary{.host = database->primary});
    }
    if (const auto& cache = topology_.cache) {
      check_host_reference("components.cache.primary", cache->primary);
      check_host_references("components.cache.replicas", cache->replicas);
      check_host_references("components.cache.sentinels", cache->sentinels);
      if (is_host_listed(cache->primary, cache->replicas))
        add_error("components.cache.replicas", errors::TopologyAlreadyPrimary{.host = cache->primary});
    }
    if (const auto& prometheus = topology_.prometheus)
      check_host_reference("components.prometheus.host", prometheus->host);
    if (const auto& alertmanager = topology_.alertmanager)
      check_host_reference("components.alertmanager.host", alertmanager->host);
    if (const auto& grafana = topology_.grafana) check_host_reference("components.grafana.host", grafana->host);
  }

  void check_counts() {
    const std::size_t nodes = topology_.app.hosts.size();
    if (nodes == 0) add_error("components.app.hosts", errors::FieldEmpty{});
    if (nodes > 0 && nodes % 2 == 0) {
      add_error("components.app.hosts", errors::TopologyEvenNodes{.nodes = nodes, .fewer = nodes - 1});
    }
    if (const auto& cache = topology_.cache; cache && !cache->sentinels.empty()) {
      const std::size_t sentinels = cache->sentinels.size();
      if (sentinels < 3 || sentinels % 2 == 0) {
        add_error("components.cache.sentinels", errors::TopologySentinelCount{.sentinels = sentinels});
      }
      if (cache->replicas.empty()) add_error("components.cache.sentinels", errors::TopologyNoReplica{});
    }
  }

  // No host that can be deployed to would meet these requirements.
  void check_software() {
    const auto& required = topology_.requirements.software;
    if (!required.os.name.empty() && required.os.name != "debian")
      return add_error("requirements.software.os.name", errors::TopologyNotDebian{.system = required.os.name});
    std::vector<DebianRelease> releases(kDebianReleases.begin(), kDebianReleases.end());
    std::erase_if(releases,
                  [&](const DebianRelease& release) { return !required.os.version.contains(release.version); });
    if (releases.empty()) return add_error("requirements.software.os.version", errors::TopologyDebianVersion{});
    for (const auto& dependency : required.dependencies) {
      const bool is_postgresql = dependency.name == "postgresql";
      if (!is_postgresql && dependency.name != "redis-server") continue;
      std::vector<std::string> offered;
      std::erase_if(releases, [&](const DebianRelease& release) {
        const std::string_view version = is_postgresql ? release.postgresql_version : release.redis_version;
        offered.push_back(fmt::format("{} (Debian {})", version, release.version));
        return !dependency.version.allows_version_prefix(version);
      });
      if (!releases.empty()) continue;
      return add_error("requirements.software.dependencies",
                       errors::TopologyVersionNotOffered{
                           .package = dependency.name, .version = dependency.version.to_string(), .offered = offered});
    }
  }

  // Values that are written to scripts and files without quotes.
  void check_unquoted_values() {
    const std::string& directory = topology_.app.data_dir;
    if (!is_shell_safe(directory) || !directory.starts_with('/'))
      add_error("components.app.data_dir", errors::TopologyNotAbsolutePath{.text = directory});
    // systemd hides these directories from the node's unit.
    for (const std::string_view hidden : {"/home", "/root", "/run/user", "/tmp", "/var/tmp"}) {
      if (directory == hidden || directory.starts_with(std::string(hidden) + "/"))
        add_error("components.app.data_dir", errors::TopologyHiddenDirectory{.directory = hidden});
    }
    for (const auto& dependency : topology_.requirements.software.dependencies) {
      if (!is_shell_safe(dependency.name))
        add_error("requirements.software.dependencies", errors::TopologyNotPackage{.text = dependency.name});
    }
    if (const auto& database = topology_.database) {
      for (const auto& [field, name] :
           {std::pair("database", database->database), std::pair("username", database->username)}) {
        if (!is_plain_name(name))
          add_error(fmt::format("components.database.{}", field), errors::TopologyNotValid{.text = name});
      }
      for (const std::string_view reserved : {"port", "hba_file", "data_directory", "config_file"}) {
        if (database->settings.contains(std::string(reserved)))
          add_error("components.database.settings", errors::TopologyComputedSetting{.setting = reserved});
      }
      std::map<std::string, std::string> slots;
      for (const std::string& name : database_hosts(*database)) {
        const auto [other, is_new] = slots.emplace(replication_slot_name(name), name);
        if (!is_new) add_error("components.database", errors::TopologySameSlot{.first = other->second, .second = name});
      }
    }
    if (const auto& cache = topology_.cache) {
      for (const auto& [field, name] :
           {std::pair("primary_name", cache->primary_name), std::pair("max_memory", cache->max_memory)}) {
        if (!is_plain_name(name))
          add_error(fmt::format("components.cache.{}", field), errors::TopologyNotValid{.text = name});
      }
    }
  }

  void check_secrets(const std::string& path, const NodeSettings& settings) {
    for (const auto& [name, value] : settings) {
      if (is_secret_setting(name) && settings.contains(name + "_file"))
        add_error(path, errors::TopologySecretTwice{.setting = name});
    }
    // With another address, the nodes may reach our server through a pooler that has its own passwords.
    for (const auto& [section, deployed] :
         {std::pair("database", topology_.database.has_value()), std::pair("cache", topology_.cache.has_value())}) {
      const auto has = [&, prefix = section](std::string_view key) {
        return settings.contains(fmt::format("{}.{}", prefix, key));
      };
      if (deployed && (has("password") || has("password_file")) && !has("host") && !has("sentinels")) {
        add_error(path,
                  errors::TopologyDeployedPassword{.section = section, .directory = topology_.security.secrets_dir});
      }
    }
  }
  void check_secrets() {
    check_secrets("components.app.settings", topology_.app.settings);
    for (const auto& [host, settings] : topology_.app.host_settings)
      check_secrets("components.app.host_settings." + host, settings);
  }

  // `topology`: the topology, or that of a site.
  void check_tls(const std::string& path, const Topology& topology) {
    const TlsSpec& tls = topology.security.tls;
    for (const std::string& name : tls.names)
      if (!is_shell_safe(name) || name.contains('/') || name.contains(','))
        add_error(path + ".names", errors::TopologyNotDnsName{.text = name});
    if (!tls.certificate_file.empty() && !topology.load_balancer)
      add_error(path + ".certificate_file", errors::TopologyCertificateWithoutBalancer{});
  }

  void check_load_balancer(const std::string& path, const LoadBalancerSpec& balancer) {
    check_host_references(path + ".hosts", balancer.hosts);
    if (balancer.hosts.empty()) add_error(path + ".hosts", errors::FieldEmpty{});
    if (!balancer.interface.empty() && !is_plain_name(balancer.interface))
      add_error(path + ".interface", errors::TopologyNotInterface{.text = balancer.interface});
    if (!balancer.virtual_address.empty()) check_virtual_address(path, balancer);
    for (const auto& [protocol, port] :
         {std::pair("apollo", balancer.apollo_port), std::pair("spring", balancer.spring_port)}) {
      if (port != 0 && !topology_.app.settings.contains(fmt::format("protocols.{}_port", protocol)))
        add_error(fmt::format("{}.{}_port", path, protocol), errors::TopologyNoProtocolPort{.protocol = protocol});
    }
    if (!serves_nacos(topology_.app)) return;
    for (const auto& [key, port] : {std::pair(".tls_port", balancer.tls_port), std::pair(".port", balancer.port)})
      if (nacos_grpc_port(port) == 0) add_error(path + key, errors::TopologyNoNacosPort{});
  }

  void check_virtual_address(const std::string& balancer_path, const LoadBalancerSpec& balancer) {
    const std::string path = balancer_path + ".virtual_address";
    const std::string& text = balancer.virtual_address;
    if (!is_shell_safe(text) || std::ranges::count(text, '/') != 1)
      add_error(path, errors::TopologyNotVirtualAddress{.text = text});
    if (balancer.hosts.size() < 2) add_error(path, errors::TopologyOneBalancer{});
    if (balancer.interface.empty()) add_error(balancer_path, errors::TopologyNoInterface{});
    if (balancer.router_id < 1 || balancer.router_id > 255)
      add_error(balancer_path + ".router_id", errors::TopologyRouterId{});
    for (const Host& host : topology_.hosts) {
      if (host.address == balancer.virtual_ip())
        add_error(path, errors::TopologyVirtualAddressTaken{.host = host.name});
    }
    if (const auto [other, is_new] = virtual_addresses_.emplace(balancer.virtual_ip(), balancer_path); !is_new)
      add_error(path, errors::TopologyVirtualAddressTaken{.host = other->second});
  }

  bool has_component(const std::string& host) const {
    return is_host_listed(host, topology_.app.hosts) || topology_.runs_balancer(host) ||
           topology_.runs_database(host) || topology_.runs_cache(host) || topology_.runs_sentinel(host) ||
           topology_.runs_prometheus(host) || topology_.runs_alertmanager(host) || topology_.runs_grafana(host);
  }

  void check_site(const Site& site) {
    const std::string path = "sites." + site.name;
    if (!is_plain_name(site.name)) add_error(path, errors::TopologyNotName{.text = site.name});
    check_host_references(path + ".observers", site.observers);
    if (site.observers.empty()) add_error(path + ".observers", errors::FieldEmpty{});
    if (site.load_balancer) check_load_balancer(path + ".load_balancer", *site.load_balancer);
    for (const std::string& host : site_hosts(site)) {
      if (has_component(host)) add_error(path, errors::TopologySiteHostHasComponent{.host = host});
      if (const Site* first = find_site_by_host(topology_, host); first != &site)
        add_error(path, errors::TopologyHostInTwoSites{.host = host, .site = first->name});
    }
    if (site.settings.contains("raft.site"))
      add_error(path + ".settings", errors::TopologyComputedSetting{.setting = "raft.site"});
    check_secrets(path + ".settings", site.settings);
    check_no_protocol_overrides(path + ".settings", site.settings);
    check_tls(path + ".tls", site_topology(topology_, site));
  }

  void check_grafana_source() {
    if (!topology_.grafana) return;
    const std::string &url = topology_.grafana->repository, &fingerprint = topology_.grafana->key_fingerprint;
    if (!is_shell_safe(url) || !(url.starts_with("https://") || url.starts_with("http://")))
      add_error("components.grafana.repository", errors::TopologyNotUrl{.text = url});
    if (fingerprint.size() != 40 || fingerprint.find_first_not_of("0123456789ABCDEFabcdef") != std::string::npos)
      add_error("components.grafana.key_fingerprint", errors::TopologyNotFingerprint{});
  }

  void check_no_protocol_overrides(const std::string& path, const NodeSettings& settings) {
    for (const std::string_view name : kProtocolPortSettings)
      if (settings.contains(std::string(name))) add_error(path, errors::TopologySettingPerHost{.setting = name});
  }

  void check_protocols() {
    for (const auto& [host, settings] : topology_.app.host_settings)
      check_no_protocol_overrides("components.app.host_settings", settings);
    if (topology_.load_balancer && serves_nacos(topology_.app) && nacos_grpc_port(topology_.app.port) == 0)
      add_error("components.app.port", errors::TopologyNoNacosPort{});
  }

  void check_ports() {
    for (const Host& host : topology_.hosts) {
      std::map<Port, MessageArg> taken;
      const std::vector<PortAssignment> assignments = host_ports(topology_, host.name);
      for (const PortAssignment& assignment : assignments) {
        const auto [other, is_new] = taken.emplace(assignment.port, assignment.service_name);
        if (!is_new)
          add_error(assignment.yaml_path,
                    errors::TopologyPortTaken{.port = assignment.port, .host = host.name, .owner = other->second});
      }
    }
  }

  const Topology& topology_;
  const YamlErrorCollector parse_errors_;  // errors from reading the file
  YamlErrorCollector& errors_;
  std::map<std::string, std::string> virtual_addresses_;  // Maps each to the YAML path of its load balancer.
};

}  // namespace

void validate_topology(const Topology& topology, YamlErrorCollector& errors) {
  TopologyValidator(topology, errors).run();
}

}  // namespace cc::deploy
