#include "operations/deploy/topology/sites.h"

#include <algorithm>
#include <array>

#include "operations/deploy/files/node_files.h"
#include "operations/deploy/topology/node_ids.h"

namespace cc::deploy {
namespace {

// The leader writes the archive and the edge copy, makes the backups and sends the mails. Only voters log users in.
bool is_voter_only_setting(std::string_view setting) {
  constexpr std::array<std::string_view, 10> kSections = {"security.encryption_key",
                                                          "security.previous_encryption_key",
                                                          "backup.",
                                                          "cache.",
                                                          "database.",
                                                          "ldap.bind_password",
                                                          "notifications.mail.",
                                                          "security.jwt_secret",
                                                          "security.previous_jwt_secret",
                                                          "sso.client_secret"};
  return std::ranges::any_of(kSections, [&](std::string_view section) { return setting.starts_with(section); });
}

AppSpec make_observer_spec(const Topology& topology, const Site& site) {
  AppSpec app = topology.app;
  app.site = site.name;
  app.hosts = app.joined_hosts = site.observers;
  for (const std::string& host : site.observers)
    app.node_ids[host] = node_id(topology, host);
  std::erase_if(app.settings, [](const auto& setting) { return is_voter_only_setting(setting.first); });
  app.settings["backup.schedule.enabled"] = "false";
  for (const auto& [name, value] : site.settings)
    override_setting(app.settings, name, value);
  app.settings["raft.site"] = site.name;
  app.settings["raft.join_as"] = "observer";
  return app;
}

}  // namespace

std::vector<std::string> site_hosts(const Site& site) {
  std::vector<std::string> hosts = site.observers;
  if (!site.load_balancer) return hosts;
  for (const std::string& host : site.load_balancer->hosts)
    if (!is_host_listed(host, hosts)) hosts.push_back(host);
  return hosts;
}

const Site* find_site_by_host(const Topology& topology, std::string_view host) {
  for (const Site& site : topology.sites) {
    if (is_host_listed(host, site.observers) || (site.load_balancer && is_host_listed(host, site.load_balancer->hosts)))
      return &site;
  }
  return nullptr;
}

std::vector<std::string> all_node_hosts(const Topology& topology) {
  std::vector<std::string> nodes = topology.app.hosts;
  for (const Site& site : topology.sites)
    nodes.insert(nodes.end(), site.observers.begin(), site.observers.end());
  return nodes;
}

Topology site_topology(const Topology& topology, const Site& site) {
  Topology result{.name = topology.name,
                  .load_balancer = site.load_balancer,
                  .app = make_observer_spec(topology, site),
                  .exporters = topology.exporters,
                  .packages_dir = topology.packages_dir,
                  .requirements = topology.requirements,
                  .security = topology.security};
  const std::vector<std::string> hosts = site_hosts(site);
  for (const Host& host : topology.hosts)
    if (is_host_listed(host.name, hosts)) result.hosts.push_back(host);
  // With the main site's names or key, a site could impersonate it.
  result.security.tls.names = site.tls_names;
  result.security.tls.certificate_file = site.certificate_file;
  result.security.tls.key_file = site.key_file;
  return result;
}

Topology effective_topology(const Topology& topology, std::string_view host) {
  const Site* site = find_site_by_host(topology, host);
  return site != nullptr ? site_topology(topology, *site) : topology;
}

std::vector<Topology> split_topology_by_site(const Topology& topology) {
  std::vector<Topology> topologies{topology};
  for (const Site& site : topology.sites)
    topologies.push_back(site_topology(topology, site));
  return topologies;
}

bool is_host_skipped(const Topology& topology, std::string_view host) {
  const Site* site = find_site_by_host(topology, host);
  return site != nullptr && site->is_skipped_in_run;
}

}  // namespace cc::deploy
