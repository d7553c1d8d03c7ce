#include "operations/drill/faults.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "operations/drill/errors.h"

namespace cc::drill {
namespace {

using namespace std::chrono_literals;
using Faults = std::vector<Fault>;

constexpr const char* kWrongPassword = "wrong-password-of-a-drill";

std::vector<AlertPattern> component_down(const std::string& job, const std::vector<std::string>& hosts) {
  std::vector<AlertPattern> all;
  all.reserve(hosts.size());
  for (const std::string& host : hosts)
    all.push_back({"ComponentDown", {{"job", job}, {"host", host}}});
  return all;
}

Fault nodes_down(const Parts& parts, std::string name, const std::vector<std::string>& hosts) {
  Fault fault{.name = std::move(name), .kind = Kind::node, .hosts = hosts, .required = {}};
  fault.outage = hosts.size() == parts.nodes.size();
  for (const std::string& host : hosts)
    fault.required.push_back({"ConfigCenterNodeDown", {{"host", host}}});
  if (fault.outage && !parts.load_balancers.empty()) fault.required.push_back({"LoadBalancerNoNodes"});
  if (!fault.outage && parts.nodes.size() - hosts.size() <= parts.nodes.size() / 2 + 1)
    fault.required.push_back({"ConfigCenterQuorumAtRisk"});
  return fault;
}

Fault balancers_down(const Parts& parts, std::string name, const std::vector<std::string>& hosts) {
  Fault fault{.name = std::move(name), .kind = Kind::load_balancer, .hosts = hosts, .required = {}};
  fault.outage = hosts.size() == parts.load_balancers.size();
  if (fault.outage) {
    fault.required = {{"LoadBalancersDown"}};
    fault.allowed = component_down("haproxy", hosts);
    fault.allowed.push_back({"VirtualAddressNowhere"});
  } else {
    fault.required = component_down("haproxy", hosts);
  }
  return fault;
}

// There is no automatic failover of PostgreSQL, and a commit waits for one replica.
Fault databases_down(const Parts& parts, std::string name, const std::vector<std::string>& hosts) {
  Fault fault{
      .name = std::move(name), .kind = Kind::database, .hosts = hosts, .required = component_down("postgres", hosts)};
  if (hosts.front() == parts.databases.front()) {
    fault.required.insert(fault.required.end(), {{"PostgresNoPrimary"}, {"ConfigCenterArchiveDown"}});
    fault.stops_archive = true;
  } else {
    fault.allowed = {{"PostgresSlotUnused"}};
    fault.stops_archive = parts.databases.size() == 2;
    if (fault.stops_archive) fault.allowed.push_back({"ConfigCenterArchiveDown"});
  }
  if (fault.stops_archive) fault.allowed.push_back({"ConfigCenterArchiveBehind"});
  return fault;
}

Fault caches_down(const Parts& parts, std::string name, const std::vector<std::string>& hosts) {
  Fault fault{.name = std::move(name), .kind = Kind::cache, .hosts = hosts, .required = component_down("redis", hosts)};
  fault.stops_edge_copy =
      parts.sentinels.empty() ? hosts.front() == parts.caches.front() : hosts.size() == parts.caches.size();
  if (fault.stops_edge_copy) {
    fault.required.insert(fault.required.end(), {{"RedisNoPrimary"}, {"ConfigCenterEdgeCopyDown"}});
    fault.allowed = {{"ConfigCenterEdgeCopyBehind"}};
  }
  return fault;
}

// A fault for each host, and one for all of them.
void add_each_and_all(Faults& faults, const Parts& parts, std::string_view name, const std::vector<std::string>& hosts,
                      Fault (*down)(const Parts&, std::string, const std::vector<std::string>&)) {
  for (const std::string& host : hosts)
    faults.push_back(down(parts, fmt::format("{}/{}", name, host), {host}));
  if (hosts.size() > 1) faults.push_back(down(parts, fmt::format("all-{}s", name), hosts));
}

// No file is changed and no disk is filled, so these faults cannot damage data. A restart repairs them.
void add_wrong_settings(Faults& faults, const Parts& parts, const std::string& node) {
  const auto add = [&](Fault fault) {
    fault.hosts = {node};
    fault.outage = parts.nodes.size() == 1;
    faults.push_back(std::move(fault));
  };
  if (parts.archive) {
    add({.name = "database-password",
         .variables = {{"CONFIG_CENTER_DATABASE_PASSWORD", kWrongPassword}},
         .as_leader = true,
         .required = {{"ConfigCenterArchiveDown"}},
         .allowed = {{"ConfigCenterArchiveBehind"}},
         .stops_archive = true});
  }
  if (parts.edge_copy) {
    add({.name = "cache-password",
         .variables = {{"CONFIG_CENTER_CACHE_PASSWORD", kWrongPassword}},
         .as_leader = true,
         .required = {{"ConfigCenterEdgeCopyDown"}},
         .allowed = {{"ConfigCenterEdgeCopyBehind"}},
         .stops_edge_copy = true});
  }
  // A node judges its disk only by this limit. No disk has that much free space.
  add({.name = "full-disk",
       .variables = {{"CONFIG_CENTER_SERVER_MIN_FREE_DISK", "1048576GiB"}},
       .required = {{"ConfigCenterDiskLow", {{"host", node}}}, {"ConfigCenterLogTrouble", {{"host", node}}}}});
  // The real storage is not opened, so its backups are not touched.
  add({.name = "backup",
       .variables = {{"CONFIG_CENTER_BACKUP_SCHEDULE_ENABLED", "true"},
                     {"CONFIG_CENTER_BACKUP_SCHEDULE_CRON", "* * * * *"},
                     {"CONFIG_CENTER_BACKUP_ARCHIVE", "referenced"},
                     {"CONFIG_CENTER_BACKUP_STORAGE_TYPE", "local"},
                     {"CONFIG_CENTER_BACKUP_STORAGE_PATH", "/dev/null/drill"}},
       .as_leader = true,
       .required = {{"ConfigCenterBackupFails"}},
       .allowed = {{"ConfigCenterBackupTooOld"}, {"ConfigCenterBackupNotVerified"}},
       .delay = 2min});
}

bool has_name(const Fault& fault, const std::string& name) {
  return fault.name == name || fault.name.starts_with(name + "/");
}

}  // namespace

std::vector<Fault> faults_of(const Parts& parts, const std::string& leader) {
  const auto other = std::ranges::find_if(parts.nodes, [&](const std::string& each) { return each != leader; });
  const bool has_follower = other != parts.nodes.end();
  Faults faults;
  if (has_follower) faults.push_back(nodes_down(parts, "node", {*other}));
  faults.push_back(nodes_down(parts, "leader", {leader}));
  if (has_follower) faults.push_back(nodes_down(parts, "all-nodes", parts.nodes));
  add_each_and_all(faults, parts, "load-balancer", parts.load_balancers, balancers_down);
  add_each_and_all(faults, parts, "database", parts.databases, databases_down);
  add_each_and_all(faults, parts, "cache", parts.caches, caches_down);
  if (!parts.sentinels.empty()) {
    const std::vector<std::string> last{parts.sentinels.back()};
    faults.push_back(
        {.name = "sentinel", .kind = Kind::sentinel, .hosts = last, .required = component_down("sentinel", last)});
  }
  add_wrong_settings(faults, parts, has_follower ? *other : leader);
  return faults;
}

Result<std::vector<Fault>> choose(const std::vector<Fault>& all, const std::vector<std::string>& names,
                                  bool with_outages) {
  for (const std::string& name : names) {
    if (std::ranges::any_of(all, [&](const Fault& each) { return has_name(each, name); })) continue;
    std::vector<std::string> known(all.size());
    std::ranges::transform(all, known.begin(), &Fault::name);
    return fail(errors::DrillFaultNotFound{.name = name, .names = known});
  }
  Faults chosen;
  for (const Fault& fault : all) {
    const bool is_named = std::ranges::any_of(names, [&](const std::string& name) { return has_name(fault, name); });
    if (names.empty() ? with_outages || !fault.outage : is_named) chosen.push_back(fault);
  }
  return chosen;
}

}  // namespace cc::drill
