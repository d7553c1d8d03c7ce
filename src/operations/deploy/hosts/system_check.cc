#include "operations/deploy/hosts/system_check.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "operations/deploy/files/cache.h"
#include "operations/deploy/files/database.h"
#include "operations/deploy/steps/install.h"
#include "operations/deploy/topology/debian_releases.h"
#include "operations/deploy/topology/sites.h"
#include "operations/deploy/topology/version_range.h"

namespace cc::deploy {
namespace {

const DebianRelease* debian_release_of(const Facts& facts) {
  const auto* const found = std::ranges::find(kDebianReleases, facts.version, &DebianRelease::version);
  return facts.os == "debian" && found != kDebianReleases.end() ? found : nullptr;
}

// Of the package that is installed, or would be. Without package lists, that of the host's release. 0 if unknown.
unsigned long major_version_on(const Facts& facts, const std::string& package,
                               std::string_view DebianRelease::* usual) {
  for (const auto* versions : {&facts.packages, &facts.installable}) {
    if (const auto found = versions->find(package); found != versions->end()) return major_version(found->second);
  }
  const DebianRelease* const release = debian_release_of(facts);
  return release == nullptr ? 0 : major_version(release->*usual);
}

class SystemCheck {
 public:
  SystemCheck(const Topology& topology, const Host& host, const std::map<std::string, Facts>& facts)
      : topology_(topology), host_(host), all_(facts), facts_(facts.at(host.name)) {}

  std::vector<CheckResult> run(const Release& release) {
    if (debian_release_of(facts_) == nullptr) {
      tell("system", Verdict::fail,
           fmt::format("is {} {}, but only Debian 12 and 13 can be deployed to", facts_.os, facts_.version));
      return std::move(findings_);
    }
    tell("system", Verdict::pass, fmt::format("Debian {} is supported", facts_.version));
    if (is_among(host_.name, all_nodes(topology_)) && !release.architecture.empty()) program(release);
    if (topology_.packages.empty()) sources();
    if (topology_.database && is_among(host_.name, hosts_of(*topology_.database))) database();
    if (topology_.cache && is_among(host_.name, hosts_of(*topology_.cache))) cache();
    return std::move(findings_);
  }

 private:
  void tell(std::string check, Verdict verdict, std::string message) {
    findings_.push_back(
        {.host = host_.name, .check = std::move(check), .verdict = verdict, .message = std::move(message)});
  }

  void program(const Release& release) {
    const std::string check = "package of config-center", libc = release.least_libc();
    if (release.architecture != facts_.package_architecture && release.architecture != "all") {
      return tell(check, Verdict::fail,
                  fmt::format("is for {}, but the host is {}: build one on that architecture", release.architecture,
                              facts_.package_architecture));
    }
    if (const auto range = VersionRange::parse(">=" + libc); range && !range->contains(facts_.libc)) {
      return tell(check, Verdict::fail,
                  fmt::format("needs libc {}, but the host has {}: use a package that was built on Debian {}", libc,
                              facts_.libc, kDebianReleases.front().version));
    }
    tell(check, Verdict::pass, "runs on this host");
  }

  void sources() {
    std::vector<std::string> missing = packages_of(topology_, host_);
    std::erase_if(missing, [&](const std::string& name) {
      return facts_.packages.contains(name) || facts_.installable.contains(name);
    });
    if (missing.empty()) return;
    if (!facts_.has_package_lists)
      return tell("packages", Verdict::not_tested, "the host has no package lists yet: run apt-get update");
    tell("packages", Verdict::fail,
         fmt::format("{} cannot be installed: check the host's package sources, and run apt-get update",
                     fmt::join(missing, ", ")));
  }

  // Those of its clusters and of its package. An upgrade of Debian leaves two.
  std::set<unsigned long> postgresql_on(const std::string& host) const {
    const auto found = all_.find(host);
    if (found == all_.end()) return {};
    std::set<unsigned long> versions = found->second.postgresql_clusters;
    versions.insert(major_version_on(found->second, "postgresql", &DebianRelease::postgresql));
    versions.erase(0);
    return versions;
  }

  void database() {
    const std::string check = "version of PostgreSQL";
    const std::string& primary = topology_.database->primary;
    const std::set<unsigned long> own = postgresql_on(host_.name), of_primary = postgresql_on(primary);
    if (own.size() > 1) {
      return tell(check, Verdict::fail,
                  fmt::format("has the versions {}, as after an upgrade of Debian: take the host out of the database, "
                              "and delete the old cluster; see \"Replace hosts\" in docs/operators/deploy.md",
                              fmt::join(own, ", ")));
    }
    if (own.empty() || of_primary.empty()) return tell(check, Verdict::not_tested, "unknown");
    if (*own.begin() == *of_primary.begin())
      return tell(check, Verdict::pass, fmt::format("has version {}", *own.begin()));
    tell(check, Verdict::fail,
         fmt::format("version {} cannot be a replica of version {} on {}: use config-center scale in, or config-center "
                     "failover database; see \"Replace hosts\" in docs/operators/deploy.md",
                     *own.begin(), *of_primary.begin(), primary));
  }

  unsigned long redis_on(const std::string& host) const {
    const auto found = all_.find(host);
    return found == all_.end() ? 0 : major_version_on(found->second, "redis-server", &DebianRelease::redis);
  }

  // With Sentinels, each server that runs may be the primary.
  std::vector<std::string> possible_primaries() const {
    const Cache& cache = *topology_.cache;
    std::vector<std::string> hosts = hosts_of(cache);
    std::erase_if(hosts, [&](const std::string& host) { return !all_.contains(host) || !all_.at(host).redis_runs; });
    return cache.sentinels.empty() || hosts.empty() ? std::vector<std::string>{cache.primary} : hosts;
  }

  void cache() {
    const std::string check = "version of Redis";
    const std::string newest =
        std::ranges::max(possible_primaries(), {}, [&](const std::string& host) { return redis_on(host); });
    const unsigned long own = redis_on(host_.name);
    if (own >= redis_on(newest)) return tell(check, Verdict::pass, fmt::format("has version {}", own));
    // The Sentinels' primary is replaced last, so there is a time when it is older than its replicas.
    const bool is_being_replaced = facts_.redis_runs && !topology_.cache->sentinels.empty();
    tell(check, is_being_replaced ? Verdict::warn : Verdict::fail,
         fmt::format("version {} cannot be a replica of version {} on {}: install a newer Debian on this host; see "
                     "\"Replace hosts\" in docs/operators/deploy.md",
                     own, redis_on(newest), newest));
  }

  const Topology& topology_;
  const Host& host_;
  const std::map<std::string, Facts>& all_;
  const Facts& facts_;
  std::vector<CheckResult> findings_;
};

}  // namespace

std::vector<CheckResult> check_system(const Topology& topology, const Host& host,
                                      const std::map<std::string, Facts>& facts, const Release& release) {
  if (!facts.contains(host.name)) return {};
  return SystemCheck(topology, host, facts).run(release);
}

}  // namespace cc::deploy
