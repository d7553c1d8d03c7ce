#include "operations/deploy/checks/system_check.h"

#include <algorithm>
#include <set>

#include "operations/deploy/hosts/errors.h"
#include "operations/deploy/steps/install.h"
#include "operations/deploy/topology/debian_releases.h"
#include "operations/deploy/topology/sites.h"
#include "operations/deploy/topology/version_range.h"

namespace cc::deploy {
namespace {

const DebianRelease* find_debian_release(const HostFacts& facts) {
  const auto* const found = std::ranges::find(kDebianReleases, facts.os_version, &DebianRelease::version);
  return facts.os == "debian" && found != kDebianReleases.end() ? found : nullptr;
}

// Uses the installed or installable package or, without package lists, the host's Debian release. Returns 0 if unknown.
unsigned long package_major_version(const HostFacts& facts, const std::string& package,
                                    std::string_view DebianRelease::* fallback) {
  for (const auto* versions : {&facts.installed_packages, &facts.available_packages}) {
    if (const auto found = versions->find(package); found != versions->end()) return major_version(found->second);
  }
  const DebianRelease* const release = find_debian_release(facts);
  return release == nullptr ? 0 : major_version(release->*fallback);
}

class SystemChecker {
 public:
  SystemChecker(const Topology& topology, const Host& host, const std::map<std::string, HostFacts>& facts)
      : topology_(topology), host_(host), facts_by_host_(facts), facts_(facts.at(host.name)) {}

  std::vector<CheckResult> run(const ProgramRelease& release) {
    if (find_debian_release(facts_) == nullptr) {
      report(errors::CheckSystem{}, Verdict::fail,
             errors::FoundOtherSystem{.system = facts_.os, .version = facts_.os_version});
      return std::move(results_);
    }
    report(errors::CheckSystem{}, Verdict::pass, errors::FoundDebian{.version = facts_.os_version});
    if (is_host_listed(host_.name, all_node_hosts(topology_)) && !release.architecture.empty()) check_binary(release);
    if (topology_.packages_dir.empty()) check_package_sources();
    if (topology_.runs_database(host_.name)) check_database();
    if (topology_.runs_cache(host_.name)) check_cache();
    return std::move(results_);
  }

 private:
  void report(MessageArg check, Verdict verdict, MessageArg message) {
    results_.push_back(
        {.host = host_.name, .check_name = std::move(check), .verdict = verdict, .message = std::move(message)});
  }

  void check_binary(const ProgramRelease& release) {
    const LocalizedMessage check = errors::CheckOwnPackage{};
    const std::string libc = release.min_libc_version();
    if (release.architecture != facts_.package_architecture && release.architecture != "all") {
      return report(
          check, Verdict::fail,
          errors::FoundOtherArchitecture{.package = release.architecture, .host = facts_.package_architecture});
    }
    if (const auto range = VersionRange::parse(">=" + libc); range && !range->contains(facts_.libc_version)) {
      return report(check, Verdict::fail,
                    errors::FoundOldLibc{
                        .needed = libc, .found = facts_.libc_version, .debian = kDebianReleases.front().version});
    }
    report(check, Verdict::pass, errors::FoundPackageRuns{});
  }

  void check_package_sources() {
    std::vector<std::string> missing = required_packages(topology_, host_);
    std::erase_if(missing, [&](const std::string& name) {
      return facts_.installed_packages.contains(name) || facts_.available_packages.contains(name);
    });
    if (missing.empty()) return;
    if (!facts_.has_package_lists)
      return report(errors::CheckPackages{}, Verdict::not_tested, errors::FoundNoPackageLists{});
    report(errors::CheckPackages{}, Verdict::fail, errors::FoundPackagesMissing{.packages = missing});
  }

  // Returns the versions of the host's clusters and of its package. A Debian upgrade leaves two.
  std::set<unsigned long> postgresql_versions(const std::string& host) const {
    const auto found = facts_by_host_.find(host);
    if (found == facts_by_host_.end()) return {};
    std::set<unsigned long> versions = found->second.postgresql_cluster_versions;
    versions.insert(package_major_version(found->second, "postgresql", &DebianRelease::postgresql_version));
    versions.erase(0);
    return versions;
  }

  void check_database() {
    const LocalizedMessage check = errors::CheckDatabaseVersion{};
    const std::string& primary = topology_.database->primary;
    const std::set<unsigned long> local = postgresql_versions(host_.name),
                                  primary_versions = postgresql_versions(primary);
    if (local.size() > 1) {
      return report(check, Verdict::fail, errors::FoundSeveralVersions{.versions = local});
    }
    if (local.empty() || primary_versions.empty()) return report(check, Verdict::not_tested, errors::FoundUnknown{});
    if (*local.begin() == *primary_versions.begin())
      return report(check, Verdict::pass, errors::FoundVersion{.version = *local.begin()});
    report(check, Verdict::fail,
           errors::FoundDatabaseVersionDiffers{
               .version = *local.begin(), .primary_version = *primary_versions.begin(), .primary = primary});
  }

  unsigned long redis_version(const std::string& host) const {
    const auto found = facts_by_host_.find(host);
    return found == facts_by_host_.end()
               ? 0
               : package_major_version(found->second, "redis-server", &DebianRelease::redis_version);
  }

  // With Sentinels, each server that runs may be the primary.
  std::vector<std::string> possible_primaries() const {
    const CacheSpec& cache = *topology_.cache;
    std::vector<std::string> hosts = cache_hosts(cache);
    std::erase_if(hosts, [&](const std::string& host) {
      return !facts_by_host_.contains(host) || !facts_by_host_.at(host).is_redis_running;
    });
    return cache.sentinels.empty() || hosts.empty() ? std::vector<std::string>{cache.primary} : hosts;
  }

  void check_cache() {
    const LocalizedMessage check = errors::CheckCacheVersion{};
    const std::string latest =
        std::ranges::max(possible_primaries(), {}, [&](const std::string& host) { return redis_version(host); });
    const unsigned long local = redis_version(host_.name);
    if (local >= redis_version(latest)) return report(check, Verdict::pass, errors::FoundVersion{.version = local});
    // The Sentinels' primary is replaced last, so there is a time when it is older than its replicas.
    const bool is_being_replaced = facts_.is_redis_running && !topology_.cache->sentinels.empty();
    report(
        check, is_being_replaced ? Verdict::warn : Verdict::fail,
        errors::FoundCacheVersionOlder{.version = local, .primary_version = redis_version(latest), .primary = latest});
  }

  const Topology& topology_;
  const Host& host_;
  const std::map<std::string, HostFacts>& facts_by_host_;
  const HostFacts& facts_;
  std::vector<CheckResult> results_;
};

}  // namespace

std::vector<CheckResult> check_os_compatibility(const Topology& topology, const Host& host,
                                                const std::map<std::string, HostFacts>& facts,
                                                const ProgramRelease& release) {
  if (!facts.contains(host.name)) return {};
  return SystemChecker(topology, host, facts).run(release);
}

}  // namespace cc::deploy
