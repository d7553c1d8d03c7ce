#include "operations/deploy/topology/sites.h"

#include <algorithm>
#include <array>

#include "operations/deploy/files/node_files.h"
#include "operations/deploy/topology/node_ids.h"

namespace cc::deploy {
namespace {

// The leader writes the archive and the edge copy, makes the backups and sends the mails. Only voters log users in.
bool is_only_for_voters(std::string_view setting) {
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

NodeService observers_of(const Topology& topology, const Site& site) {
  NodeService app = topology.app;
  app.site = site.name;
  app.hosts = app.joined = site.observers;
  for (const std::string& host : site.observers)
    app.numbers[host] = node_number(topology, host);
  std::erase_if(app.settings, [](const auto& setting) { return is_only_for_voters(setting.first); });
  app.settings["backup.schedule.enabled"] = "false";
  for (const auto& [name, value] : site.settings)
    override_setting(app.settings, name, value);
  app.settings["raft.site"] = site.name;
  app.settings["raft.join_as"] = "observer";
  return app;
}

}  // namespace

std::vector<std::string> hosts_of(const Site& site) {
  std::vector<std::string> hosts = site.observers;
  if (!site.load_balancer) return hosts;
  for (const std::string& host : site.load_balancer->hosts)
    if (!is_among(host, hosts)) hosts.push_back(host);
  return hosts;
}

const Site* site_of(const Topology& topology, std::string_view host) {
  for (const Site& site : topology.sites) {
    if (is_among(host, site.observers) || (site.load_balancer && is_among(host, site.load_balancer->hosts)))
      return &site;
  }
  return nullptr;
}

std::vector<std::string> all_nodes(const Topology& topology) {
  std::vector<std::string> nodes = topology.app.hosts;
  for (const Site& site : topology.sites)
    nodes.insert(nodes.end(), site.observers.begin(), site.observers.end());
  return nodes;
}

Topology site_topology(const Topology& topology, const Site& site) {
  Topology own{.name = topology.name,
               .load_balancer = site.load_balancer,
               .app = observers_of(topology, site),
               .exporters = topology.exporters,
               .packages = topology.packages,
               .requirements = topology.requirements,
               .security = topology.security};
  const std::vector<std::string> hosts = hosts_of(site);
  for (const Host& host : topology.hosts)
    if (is_among(host.name, hosts)) own.hosts.push_back(host);
  // With the names or the key of the main site, a site could act as that one.
  own.security.tls.names = site.tls_names;
  own.security.tls.certificate_file = site.certificate_file;
  own.security.tls.key_file = site.key_file;
  return own;
}

Topology topology_for(const Topology& topology, std::string_view host) {
  const Site* site = site_of(topology, host);
  return site != nullptr ? site_topology(topology, *site) : topology;
}

std::vector<Topology> topologies_by_site(const Topology& topology) {
  std::vector<Topology> all{topology};
  for (const Site& site : topology.sites)
    all.push_back(site_topology(topology, site));
  return all;
}

bool is_left_out(const Topology& topology, std::string_view host) {
  const Site* site = site_of(topology, host);
  return site != nullptr && site->left_out;
}

}  // namespace cc::deploy
