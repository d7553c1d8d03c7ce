#include "operations/deploy/hosts/system_check.h"

#include <algorithm>
#include <set>

#include "operations/deploy/files/cache.h"
#include "operations/deploy/files/database.h"
#include "operations/deploy/hosts/errors.h"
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
      tell(errors::CheckSystem{}, Verdict::fail,
           errors::FoundOtherSystem{.system = facts_.os, .version = facts_.version});
      return std::move(findings_);
    }
    tell(errors::CheckSystem{}, Verdict::pass, errors::FoundDebian{.version = facts_.version});
    if (is_among(host_.name, all_nodes(topology_)) && !release.architecture.empty()) program(release);
    if (topology_.packages.empty()) sources();
    if (topology_.database && is_among(host_.name, hosts_of(*topology_.database))) database();
    if (topology_.cache && is_among(host_.name, hosts_of(*topology_.cache))) cache();
    return std::move(findings_);
  }

 private:
  void tell(ErrorValue check, Verdict verdict, ErrorValue message) {
    findings_.push_back(
        {.host = host_.name, .check = std::move(check), .verdict = verdict, .message = std::move(message)});
  }

  void program(const Release& release) {
    const Phrase check = errors::CheckOwnPackage{};
    const std::string libc = release.least_libc();
    if (release.architecture != facts_.package_architecture && release.architecture != "all") {
      return tell(check, Verdict::fail,
                  errors::FoundOtherArchitecture{.package = release.architecture, .host = facts_.package_architecture});
    }
    if (const auto range = VersionRange::parse(">=" + libc); range && !range->contains(facts_.libc)) {
      return tell(
          check, Verdict::fail,
          errors::FoundOldLibc{.needed = libc, .found = facts_.libc, .debian = kDebianReleases.front().version});
    }
    tell(check, Verdict::pass, errors::FoundPackageRuns{});
  }

  void sources() {
    std::vector<std::string> missing = packages_of(topology_, host_);
    std::erase_if(missing, [&](const std::string& name) {
      return facts_.packages.contains(name) || facts_.installable.contains(name);
    });
    if (missing.empty()) return;
    if (!facts_.has_package_lists)
      return tell(errors::CheckPackages{}, Verdict::not_tested, errors::FoundNoPackageLists{});
    tell(errors::CheckPackages{}, Verdict::fail, errors::FoundPackagesMissing{.packages = missing});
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
    const Phrase check = errors::CheckDatabaseVersion{};
    const std::string& primary = topology_.database->primary;
    const std::set<unsigned long> own = postgresql_on(host_.name), of_primary = postgresql_on(primary);
    if (own.size() > 1) {
      return tell(check, Verdict::fail, errors::FoundSeveralVersions{.versions = own});
    }
    if (own.empty() || of_primary.empty()) return tell(check, Verdict::not_tested, errors::FoundUnknown{});
    if (*own.begin() == *of_primary.begin())
      return tell(check, Verdict::pass, errors::FoundVersion{.version = *own.begin()});
    tell(check, Verdict::fail,
         errors::FoundDatabaseVersionDiffers{
             .version = *own.begin(), .primary_version = *of_primary.begin(), .primary = primary});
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
    const Phrase check = errors::CheckCacheVersion{};
    const std::string newest =
        std::ranges::max(possible_primaries(), {}, [&](const std::string& host) { return redis_on(host); });
    const unsigned long own = redis_on(host_.name);
    if (own >= redis_on(newest)) return tell(check, Verdict::pass, errors::FoundVersion{.version = own});
    // The Sentinels' primary is replaced last, so there is a time when it is older than its replicas.
    const bool is_being_replaced = facts_.redis_runs && !topology_.cache->sentinels.empty();
    tell(check, is_being_replaced ? Verdict::warn : Verdict::fail,
         errors::FoundCacheVersionOlder{.version = own, .primary_version = redis_on(newest), .primary = newest});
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
