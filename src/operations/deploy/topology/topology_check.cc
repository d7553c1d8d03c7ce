#include "operations/deploy/topology/topology_check.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "base/text/text.h"
#include "documents/settings/errors.h"
#include "operations/deploy/files/cache.h"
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
bool is_one_word(std::string_view text) {
  return !text.empty() && std::ranges::none_of(text, [](char c) {
    return static_cast<unsigned char>(c) <= ' ' || std::string_view("\"'\\$`;&|<>(){}#").contains(c);
  });
}

class Check {
 public:
  Check(const Topology& topology, YamlErrors& errors) : topology_(topology), unread_(errors), errors_(errors) {}

  void run() {
    names();
    hosts();
    members();
    counts();
    words();
    software();
    secrets();
    if (topology_.load_balancer) load_balancer("components.load_balancer", *topology_.load_balancer);
    tls("security.tls", topology_);
    for (const Site& each : topology_.sites)
      site(each);
    ports();
    protocols();
    grafana_source();
    monitoring();
  }

 private:
  // Adds an error, unless reading this value has already failed.
  void wrong(std::string_view place, const ErrorValue& problem) {
    if (unread_.has_error_at(place)) return;
    errors_.wrong(place, problem);
  }

  // These names are used in file names and in YAML.
  void monitoring() {
    std::set<std::string> jobs;
    for (std::size_t i = 0; i < topology_.monitoring.targets.size(); ++i) {
      const auto& target = topology_.monitoring.targets[i];
      const std::string place = fmt::format("monitoring.metrics.targets.{}", i + 1);
      if (!is_plain_name(target.job)) wrong(place + ".job", errors::TopologyNotName{.text = target.job});
      if (!jobs.insert(target.job).second) wrong(place + ".job", errors::TopologyJobTwice{.name = target.job});
      if (!target.path.empty() && (target.path.front() != '/' || !is_one_word(target.path)))
        wrong(place + ".path", errors::TopologyNotUrlPath{.text = target.path});
    }
  }

  void names() {
    if (!is_plain_name(topology_.name)) wrong("name", errors::TopologyNotName{.text = topology_.name});
  }

  void hosts() {
    if (topology_.hosts.empty()) wrong("hosts", errors::FieldEmpty{});
    std::map<std::string, std::string> by_address;
    for (const Host& host : topology_.hosts) {
      const std::string place = "hosts." + host.name;
      if (!is_plain_name(host.name)) wrong(place, errors::TopologyNotHostName{});
      if (host.address.empty()) {
        wrong(place, errors::TopologyNoAddress{});
      } else if (!is_one_word(host.address)) {
        wrong(place + ".address", errors::TopologyNotAddress{.text = host.address});
      } else if (const auto [other, is_new] = by_address.emplace(host.address, host.name); !is_new) {
        wrong(place + ".address", errors::TopologyAddressTwice{.address = host.address, .host = other->second});
      }
      for (const auto& [what, text] : {std::pair("user", host.ssh.user), std::pair("jump", host.ssh.jump)}) {
        if (!text.empty() && (!is_one_word(text) || text.starts_with('-')))
          wrong(fmt::format("{}.ssh.{}", place, what), errors::TopologyNotValid{.text = text});
      }
    }
  }

  void member(const std::string& place, const std::string& name) {
    if (name.empty() || topology_.find_host(name) != nullptr) return;
    std::vector<std::string_view> known;
    known.reserve(topology_.hosts.size());
    for (const Host& host : topology_.hosts)
      known.push_back(host.name);
    const std::string_view near = closest_match(name, known);
    if (near.empty()) return wrong(place, errors::TopologyNoHost{.name = name});
    wrong(place, errors::TopologyMisspelledHost{.name = name, .near = near});
  }
  void members(const std::string& place, const std::vector<std::string>& names) {
    std::set<std::string> seen;
    for (const std::string& name : names) {
      member(place, name);
      if (!seen.insert(name).second) wrong(place, errors::TopologyHostTwice{.host = name});
    }
  }
  void members() {
    members("components.app.hosts", topology_.app.hosts);
    if (const auto& database = topology_.database) {
      member("components.database.primary", database->primary);
      members("components.database.replicas", database->replicas);
      if (is_among(database->primary, database->replicas))
        wrong("components.database.replicas", errors::TopologyAlreadyPrimary{.host = database->primary});
    }
    if (const auto& cache = topology_.cache) {
      member("components.cache.primary", cache->primary);
      members("components.cache.replicas", cache->replicas);
      members("components.cache.sentinels", cache->sentinels);
      if (is_among(cache->primary, cache->replicas))
        wrong("components.cache.replicas", errors::TopologyAlreadyPrimary{.host = cache->primary});
    }
    if (const auto& prometheus = topology_.prometheus) member("components.prometheus.host", prometheus->host);
    if (const auto& alertmanager = topology_.alertmanager) member("components.alertmanager.host", alertmanager->host);
    if (const auto& grafana = topology_.grafana) member("components.grafana.host", grafana->host);
  }

  void counts() {
    const std::size_t nodes = topology_.app.hosts.size();
    if (nodes == 0) wrong("components.app.hosts", errors::FieldEmpty{});
    if (nodes > 0 && nodes % 2 == 0) {
      wrong("components.app.hosts", errors::TopologyEvenNodes{.nodes = nodes, .fewer = nodes - 1});
    }
    if (const auto& cache = topology_.cache; cache && !cache->sentinels.empty()) {
      const std::size_t sentinels = cache->sentinels.size();
      if (sentinels < 3 || sentinels % 2 == 0) {
        wrong("components.cache.sentinels", errors::TopologySentinelCount{.sentinels = sentinels});
      }
      if (cache->replicas.empty()) wrong("components.cache.sentinels", errors::TopologyNoReplica{});
    }
  }

  // No host that can be deployed to would meet these requirements.
  void software() {
    const auto& required = topology_.requirements.software;
    if (!required.os.name.empty() && required.os.name != "debian")
      return wrong("requirements.software.os.name", errors::TopologyNotDebian{.system = required.os.name});
    std::vector<DebianRelease> releases(kDebianReleases.begin(), kDebianReleases.end());
    std::erase_if(releases, [&](const DebianRelease& each) { return !required.os.version.contains(each.version); });
    if (releases.empty()) return wrong("requirements.software.os.version", errors::TopologyDebianVersion{});
    for (const auto& dependency : required.dependencies) {
      const bool is_postgresql = dependency.name == "postgresql";
      if (!is_postgresql && dependency.name != "redis-server") continue;
      std::vector<std::string> offered;
      std::erase_if(releases, [&](const DebianRelease& each) {
        const std::string_view version = is_postgresql ? each.postgresql : each.redis;
        offered.push_back(fmt::format("{} (Debian {})", version, each.version));
        return !dependency.version.allows_one_of(version);
      });
      if (!releases.empty()) continue;
      return wrong("requirements.software.dependencies",
                   errors::TopologyVersionNotOffered{
                       .package = dependency.name, .version = dependency.version.to_string(), .offered = offered});
    }
  }

  // Values that are written to scripts and files without quotes.
  void words() {
    const std::string& folder = topology_.app.data_dir;
    if (!is_one_word(folder) || !folder.starts_with('/'))
      wrong("components.app.data_dir", errors::TopologyNotAbsolutePath{.text = folder});
    // systemd hides these folders from the node's unit.
    for (const std::string_view hidden : {"/home", "/root", "/run/user", "/tmp", "/var/tmp"}) {
      if (folder == hidden || folder.starts_with(std::string(hidden) + "/"))
        wrong("components.app.data_dir", errors::TopologyHiddenFolder{.folder = hidden});
    }
    for (const auto& dependency : topology_.requirements.software.dependencies) {
      if (!is_one_word(dependency.name))
        wrong("requirements.software.dependencies", errors::TopologyNotPackage{.text = dependency.name});
    }
    if (const auto& database = topology_.database) {
      for (const auto& [what, name] :
           {std::pair("database", database->database), std::pair("username", database->username)}) {
        if (!is_plain_name(name))
          wrong(fmt::format("components.database.{}", what), errors::TopologyNotValid{.text = name});
      }
      for (const std::string_view ours : {"port", "hba_file", "data_directory", "config_file"}) {
        if (database->settings.contains(std::string(ours)))
          wrong("components.database.settings", errors::TopologyComputedSetting{.setting = ours});
      }
      std::map<std::string, std::string> slots;
      for (const std::string& name : hosts_of(*database)) {
        const auto [other, is_new] = slots.emplace(replication_slot(name), name);
        if (!is_new) wrong("components.database", errors::TopologySameSlot{.first = other->second, .second = name});
      }
    }
    if (const auto& cache = topology_.cache) {
      for (const auto& [what, name] :
           {std::pair("primary_name", cache->primary_name), std::pair("max_memory", cache->max_memory)}) {
        if (!is_plain_name(name))
          wrong(fmt::format("components.cache.{}", what), errors::TopologyNotValid{.text = name});
      }
    }
  }

  void secrets(const std::string& place, const NodeSettings& settings) {
    for (const auto& [name, value] : settings) {
      if (is_secret_setting(name) && settings.contains(name + "_file"))
        wrong(place, errors::TopologySecretTwice{.setting = name});
    }
    // With another address, the nodes may reach our server through a pooler that has its own passwords.
    for (const auto& [section, deployed] :
         {std::pair("database", topology_.database.has_value()), std::pair("cache", topology_.cache.has_value())}) {
      const auto has = [&, prefix = section](std::string_view key) {
        return settings.contains(fmt::format("{}.{}", prefix, key));
      };
      if (deployed && (has("password") || has("password_file")) && !has("host") && !has("sentinels")) {
        wrong(place, errors::TopologyDeployedPassword{.section = section, .folder = topology_.security.secrets_dir});
      }
    }
  }
  void secrets() {
    secrets("components.app.settings", topology_.app.settings);
    for (const auto& [host, settings] : topology_.app.host_settings)
      secrets("components.app.host_settings." + host, settings);
  }

  // `own`: the topology, or that of a site.
  void tls(const std::string& place, const Topology& own) {
    const Tls& tls = own.security.tls;
    for (const std::string& name : tls.names)
      if (!is_one_word(name) || name.contains('/') || name.contains(','))
        wrong(place + ".names", errors::TopologyNotDnsName{.text = name});
    if (!tls.certificate_file.empty() && !own.load_balancer)
      wrong(place + ".certificate_file", errors::TopologyCertificateWithoutBalancer{});
  }

  void load_balancer(const std::string& place, const LoadBalancer& balancer) {
    members(place + ".hosts", balancer.hosts);
    if (balancer.hosts.empty()) wrong(place + ".hosts", errors::FieldEmpty{});
    if (!balancer.interface.empty() && !is_plain_name(balancer.interface))
      wrong(place + ".interface", errors::TopologyNotInterface{.text = balancer.interface});
    if (!balancer.virtual_address.empty()) virtual_address(place, balancer);
    for (const auto& [protocol, port] :
         {std::pair("apollo", balancer.apollo_port), std::pair("spring", balancer.spring_port)}) {
      if (port != 0 && !topology_.app.settings.contains(fmt::format("protocols.{}_port", protocol)))
        wrong(fmt::format("{}.{}_port", place, protocol), errors::TopologyNoProtocolPort{.protocol = protocol});
    }
    if (!serves_nacos(topology_.app)) return;
    for (const auto& [key, port] : {std::pair(".tls_port", balancer.tls_port), std::pair(".port", balancer.port)})
      if (nacos_port_for(port) == 0) wrong(place + key, errors::TopologyNoNacosPort{});
  }

  void virtual_address(const std::string& of_balancer, const LoadBalancer& balancer) {
    const std::string place = of_balancer + ".virtual_address";
    const std::string& text = balancer.virtual_address;
    if (!is_one_word(text) || std::ranges::count(text, '/') != 1)
      wrong(place, errors::TopologyNotVirtualAddress{.text = text});
    if (balancer.hosts.size() < 2) wrong(place, errors::TopologyOneBalancer{});
    if (balancer.interface.empty()) wrong(of_balancer, errors::TopologyNoInterface{});
    if (balancer.router_id < 1 || balancer.router_id > 255)
      wrong(of_balancer + ".router_id", errors::TopologyRouterId{});
    for (const Host& host : topology_.hosts) {
      if (host.address == balancer.virtual_ip()) wrong(place, errors::TopologyVirtualAddressTaken{.host = host.name});
    }
    if (const auto [other, is_new] = virtual_addresses_.emplace(balancer.virtual_ip(), of_balancer); !is_new)
      wrong(place, errors::TopologyVirtualAddressTaken{.host = other->second});
  }

  bool has_component(const std::string& host) const {
    const Topology& all = topology_;
    return is_among(host, all.app.hosts) || (all.load_balancer && is_among(host, all.load_balancer->hosts)) ||
           (all.database && is_among(host, hosts_of(*all.database))) ||
           (all.cache && (is_among(host, hosts_of(*all.cache)) || is_among(host, all.cache->sentinels))) ||
           (all.prometheus && all.prometheus->host == host) || (all.alertmanager && all.alertmanager->host == host) ||
           (all.grafana && all.grafana->host == host);
  }

  void site(const Site& site) {
    const std::string place = "sites." + site.name;
    if (!is_plain_name(site.name)) wrong(place, errors::TopologyNotName{.text = site.name});
    members(place + ".observers", site.observers);
    if (site.observers.empty()) wrong(place + ".observers", errors::FieldEmpty{});
    if (site.load_balancer) load_balancer(place + ".load_balancer", *site.load_balancer);
    for (const std::string& host : hosts_of(site)) {
      if (has_component(host)) wrong(place, errors::TopologySiteHostHasComponent{.host = host});
      if (const Site* first = site_of(topology_, host); first != &site)
        wrong(place, errors::TopologyHostInTwoSites{.host = host, .site = first->name});
    }
    if (site.settings.contains("raft.site"))
      wrong(place + ".settings", errors::TopologyComputedSetting{.setting = "raft.site"});
    secrets(place + ".settings", site.settings);
    same_protocols(place + ".settings", site.settings);
    tls(place + ".tls", site_topology(topology_, site));
  }

  void grafana_source() {
    if (!topology_.grafana) return;
    const std::string &url = topology_.grafana->repository, &fingerprint = topology_.grafana->key_fingerprint;
    if (!is_one_word(url) || !(url.starts_with("https://") || url.starts_with("http://")))
      wrong("components.grafana.repository", errors::TopologyNotUrl{.text = url});
    if (fingerprint.size() != 40 || fingerprint.find_first_not_of("0123456789ABCDEFabcdef") != std::string::npos)
      wrong("components.grafana.key_fingerprint", errors::TopologyNotFingerprint{});
  }

  void same_protocols(const std::string& place, const NodeSettings& settings) {
    for (const std::string_view name : kProtocolPortSettings)
      if (settings.contains(std::string(name))) wrong(place, errors::TopologySettingPerHost{.setting = name});
  }

  void protocols() {
    for (const auto& [host, settings] : topology_.app.host_settings)
      same_protocols("components.app.host_settings", settings);
    if (topology_.load_balancer && serves_nacos(topology_.app) && nacos_port_for(topology_.app.port) == 0)
      wrong("components.app.port", errors::TopologyNoNacosPort{});
  }

  void ports() {
    for (const Host& host : topology_.hosts) {
      std::map<Port, ErrorValue> taken;
      const std::vector<TakenPort> all = ports_of(topology_, host.name);
      for (const TakenPort& each : all) {
        const auto [other, is_new] = taken.emplace(each.port, each.owner);
        if (!is_new)
          wrong(each.place, errors::TopologyPortTaken{.port = each.port, .host = host.name, .owner = other->second});
      }
    }
  }

  const Topology& topology_;
  const YamlErrors unread_;  // errors from reading the file
  YamlErrors& errors_;
  std::map<std::string, std::string> virtual_addresses_;  // the place of the load balancer that has each
};

}  // namespace

void check(const Topology& topology, YamlErrors& errors) {
  Check(topology, errors).run();
}

}  // namespace cc::deploy
