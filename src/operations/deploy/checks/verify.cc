#include "operations/deploy/checks/verify.h"

#include <algorithm>
#include <functional>
#include <map>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/mutex.h"
#include "base/system/host_port.h"
#include "operations/deploy/files/cache.h"
#include "operations/deploy/files/listen_address.h"
#include "operations/deploy/files/load_balancer.h"
#include "operations/deploy/files/monitoring_tls.h"
#include "operations/deploy/files/node_service.h"
#include "operations/deploy/hosts/errors.h"
#include "operations/deploy/hosts/parallel_for_each.h"
#include "operations/deploy/steps/errors.h"
#include "operations/deploy/steps/shell_script.h"
#include "operations/deploy/steps/systemd_services.h"
#include "operations/deploy/topology/ports.h"
#include "operations/deploy/topology/sites.h"

namespace cc::deploy {
namespace {

using namespace std::chrono_literals;

constexpr auto kProbeTimeout = 3min;  // for one component

HostProbe service_probe(const SystemdService& service) {
  return {.host = service.host,
          .name = errors::StepService{.unit = service.unit_name},
          .script = make_host_script("verify", "verify_service",
                                     {{"unit", service.unit_name}, {"readiness_check", service.readiness_script}}),
          .component = service.component};
}

HostProbe database_replication_probe(const Topology& topology) {
  const DatabaseSpec& database = *topology.database;
  return {.host = database.primary,
          .name = errors::CheckDatabaseReplication{},
          .script = make_host_script("verify", "verify_database_replication",
                                     {{"port", std::to_string(database.port)},
                                      {"replicas", fmt::format("'{}'", fmt::join(database.replicas, "', '"))},
                                      {"count", std::to_string(database.replicas.size())}}),
          .component = "database"};
}

HostProbe cache_replication_probe(const Topology& topology, const Secrets& secrets) {
  const CacheSpec& cache = *topology.cache;
  return {.host = cache.replicas.front(),
          .name = errors::CheckCacheReplication{},
          .script = make_host_script("verify", "verify_cache_replication",
                                     redis_shell_variables(topology, secrets, cache.port)),
          .component = "cache"};
}

HostProbe sentinel_quorum_probe(const Topology& topology, const Secrets& secrets) {
  const CacheSpec& cache = *topology.cache;
  return {.host = cache.sentinels.front(),
          .name = errors::CheckSentinelQuorum{},
          .script = make_host_script("verify", "verify_sentinel_quorum",
                                     redis_shell_variables(topology, secrets, cache.sentinel_port) +
                                         ShellVariables{{"primary_name", cache.primary_name}}),
          .component = "sentinel"};
}

HostProbe leader_probe(const Topology& topology, const std::string& host) {
  return {.host = host,
          .name = errors::CheckLeader{},
          .script = make_host_script("verify", "verify_leader",
                                     {{"binary", std::string(kBinaryPath)},
                                      {"port", std::to_string(topology.app.port)},
                                      {"observer", to_yes_no(!topology.app.site.empty())}}),
          .component = "app"};
}

HostProbe balancer_probe(const Topology& topology, const std::string& host) {
  return {.host = host,
          .name = errors::CheckBalancer{},
          .script = make_host_script("verify", "verify_balancer",
                                     {{"port", std::to_string(topology.load_balancer->stats_port)},
                                      {"path", std::string(kBalancerMetricsPath)},
                                      {"backend", std::string(kBalancerBackendName)},
                                      {"nodes", fmt::format("{}", fmt::join(topology.app.hosts, " "))}}),
          .component = "load_balancer"};
}

HostProbe virtual_address_probe(const Topology& topology) {
  const std::string address = topology.load_balancer->virtual_ip();
  return {.host = topology.app.hosts.front(),
          .name = errors::CheckVirtualAddress{},
          .script = make_host_script(
              "verify", "verify_virtual_address",
              {{"binary", std::string(kBinaryPath)}, {"url", balancer_url(topology, address)}, {"address", address}})};
}

HostProbe address_holder_probe(const Topology& topology, const std::string& host) {
  const std::string address = topology.load_balancer->virtual_ip();
  return {.host = host,
          .name = errors::CheckAddressHolder{.address = address},
          .script = make_host_script("verify", "holds_virtual_address",
                                     {{"address", address}, {"port", std::to_string(topology.load_balancer->port)}}),
          .exactly_one_must_pass = true};
}

HostProbe scrape_targets_probe(const Topology& topology, const Secrets& secrets) {
  const PrometheusSpec& prometheus = *topology.prometheus;
  const std::string address(local_connect_address(topology.host(prometheus.host)));
  const std::string login = fmt::format("{}:{}", kMonitoringUser, secrets.monitoring_password);
  std::vector<std::string> skipped_sites;
  for (const Site& site : topology.sites)
    if (site.is_skipped_in_run) skipped_sites.push_back(site.name);
  return {.host = prometheus.host,
          .name = errors::CheckScrapeTargets{},
          .script = make_host_script("verify", "verify_targets",
                                     {{"address", address},
                                      {"port", std::to_string(prometheus.port)},
                                      {"endpoint", format_host_and_port(address, prometheus.port)},
                                      {"excluded_sites", fmt::to_string(fmt::join(skipped_sites, "|"))},
                                      {"login", topology.security.tls.enabled ? login : ""}})};
}

// The virtual address, and the address of each load balancer.
std::vector<std::string> balancer_addresses(const Topology& topology) {
  std::vector<std::string> addresses;
  if (const auto& balancer = topology.load_balancer) {
    if (!balancer->virtual_address.empty()) addresses.push_back(balancer->virtual_ip());
    for (const std::string& host : balancer->hosts)
      addresses.push_back(topology.host(host).address);
  }
  return addresses;
}

// Runs `config-center cluster probe` with the settings of a node.
HostProbe entry_points_probe(const Topology& topology) {
  const std::string& host = topology.app.hosts.front();
  std::vector<std::string> balancers = balancer_addresses(topology), urls;
  for (const std::string& address : balancers)
    urls.push_back(balancer_url(topology, address));
  for (const std::string& node : topology.app.hosts)
    urls.push_back(node_url(topology, topology.host(node)));
  if (topology.runs_balancer(host)) balancers.clear();
  return {.host = host,
          .name = errors::CheckEntryPoints{},
          .script = make_host_script("verify", "verify_entry_points",
                                     {{"binary", std::string(kBinaryPath)},
                                      {"user", std::string(kNodeUser)},
                                      {"settings", std::string(kNodeSettingsPath)},
                                      {"urls", fmt::format("{}", fmt::join(urls, " "))},
                                      {"balancers", fmt::format("{}", fmt::join(balancers, " "))}})};
}

HostProbe protocol_ports_probe(const Topology& topology) {
  std::string endpoints;
  const auto add = [&](const ProtocolPort& protocol, std::string_view address, Port port, bool tls) {
    endpoints += fmt::format("{} {} {} {} {}\n", protocol.display_name, protocol.is_grpc ? "grpc" : "http", address,
                             port, tls ? kInstalledCaFile : std::string_view());
  };
  for (const ProtocolPort& entry : protocol_ports(topology.app)) {
    for (const std::string& node : topology.app.hosts)
      add(entry, topology.host(node).address, entry.port, topology.security.tls.enabled);
  }
  for (const FrontendPort& entry : frontend_ports(topology)) {
    for (const std::string& address : balancer_addresses(topology))
      add(entry.backend, address, entry.port, entry.uses_tls);
  }
  return {.host = topology.app.hosts.front(),
          .name = errors::CheckProtocolPorts{},
          .script = make_host_script("verify", "verify_protocol_ports", {{"endpoints", endpoints}})};
}

}  // namespace

std::vector<HostProbe> make_health_gate_probes(const Topology& topology, const Secrets& secrets) {
  std::vector<HostProbe> probes;
  if (topology.database && !topology.database->replicas.empty()) probes.push_back(database_replication_probe(topology));
  if (topology.cache && !topology.cache->replicas.empty()) probes.push_back(cache_replication_probe(topology, secrets));
  if (topology.cache && !topology.cache->sentinels.empty()) probes.push_back(sentinel_quorum_probe(topology, secrets));
  for (const Topology& site : split_topology_by_site(topology)) {
    for (const std::string& host : site.app.hosts)
      probes.push_back(leader_probe(site, host));
    if (!site.load_balancer) continue;
    for (const std::string& host : site.load_balancer->hosts)
      probes.push_back(balancer_probe(site, host));
  }
  return probes;
}

std::vector<HostProbe> make_verification_probes(const Topology& topology, const Secrets& secrets) {
  std::vector<HostProbe> probes;
  for (const SystemdService& service : list_services(topology, secrets))
    probes.push_back(service_probe(service));
  for (HostProbe& gate : make_health_gate_probes(topology, secrets))
    probes.push_back(std::move(gate));
  for (const Topology& site : split_topology_by_site(topology)) {
    if (const auto& balancer = site.load_balancer; balancer && !balancer->virtual_address.empty()) {
      probes.push_back(virtual_address_probe(site));
      for (const std::string& host : balancer->hosts)
        probes.push_back(address_holder_probe(site, host));
    }
    if (site.prometheus) probes.push_back(scrape_targets_probe(site, secrets));
    probes.push_back(entry_points_probe(site));
    if (!protocol_ports(site.app).empty()) probes.push_back(protocol_ports_probe(site));
  }
  return probes;
}

namespace {

CheckResult run_probe(HostConnection& connection, const HostProbe& probe, const Clock& clock) {
  CheckResult finding{.host = probe.host, .check_name = probe.name};
  const auto result = connection.run(wrap_as_root(make_host_script("steps", "run_probe", {{"probe", probe.script}})),
                                     {clock, clock.now() + kProbeTimeout});
  if (!result) {
    finding.verdict = Verdict::not_tested;
    finding.message = result.error();
  } else {
    finding.verdict = result->succeeded()                      ? Verdict::pass
                      : result->exit_code == kExitProbeWarning ? Verdict::warn
                                                               : Verdict::fail;
    finding.message = script_output_to_message(result->stdout_text);
  }
  return finding;
}

// Combines the results of probes that succeed on only one host. The first result describes the outcome, the others are
// removed.
void merge_exclusive_results(std::vector<CheckResult>& findings, const std::vector<HostProbe>& probes) {
  std::map<std::string, std::vector<std::size_t>> groups;
  for (std::size_t i = 0; i < probes.size(); ++i)
    if (probes[i].exactly_one_must_pass) groups[to_english(probes[i].name)].push_back(i);
  std::vector<std::size_t> to_remove;
  for (const auto& [name, members] : groups) {
    std::vector<std::string> holders;
    bool all_tested = true;
    for (const std::size_t i : members) {
      if (findings[i].verdict == Verdict::pass) holders.push_back(findings[i].host);
      all_tested = all_tested && findings[i].verdict != Verdict::not_tested;
    }
    CheckResult& first = findings[members.front()];
    const LocalizedMessage summary = holders.empty() ? LocalizedMessage(errors::FoundNoAddressHolder{})
                                                     : LocalizedMessage(errors::FoundAddressHolders{.hosts = holders});
    first.verdict = holders.size() > 1    ? Verdict::fail
                    : !all_tested         ? Verdict::not_tested
                    : holders.size() == 1 ? Verdict::pass
                                          : Verdict::fail;
    first.message = all_tested ? summary : LocalizedMessage(errors::FoundSomeUnreachable{.found = summary});
    to_remove.insert(to_remove.end(), members.begin() + 1, members.end());
  }
  std::ranges::sort(to_remove, std::greater());
  for (const std::size_t i : to_remove)
    findings.erase(findings.begin() + static_cast<std::ptrdiff_t>(i));
}

}  // namespace

std::vector<CheckResult> run_probes(const HostContext& hosts, const std::vector<HostProbe>& probes,
                                    const std::function<void()>& on_progress) {
  std::vector<CheckResult> findings(probes.size());
  Mutex mutex;  // serializes on_progress()
  parallel_for_each(hosts.topology.hosts, hosts.concurrency, [&](const Host& host) {
    const auto connection = hosts.connect(host);
    bool reached = true;
    for (std::size_t i = 0; i < probes.size(); ++i) {
      if (probes[i].host != host.name) continue;
      if (reached) {
        findings[i] = run_probe(*connection, probes[i], hosts.clock);
        reached = findings[i].verdict != Verdict::not_tested;
        if (!reached) findings[i].verdict = Verdict::fail;
      } else {
        findings[i] = {.host = host.name,
                       .check_name = probes[i].name,
                       .verdict = Verdict::not_tested,
                       .message = errors::FoundHostUnreachable{}};
      }
      const MutexLock lock(mutex);
      on_progress();
    }
  });
  merge_exclusive_results(findings, probes);
  return findings;
}

}  // namespace cc::deploy
