#include "operations/deploy/checks/system_check.h"

#include <algorithm>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/test_errors.h"
#include "operations/deploy/hosts/errors.h"
#include "operations/deploy/steps/step.h"

namespace cc::deploy {
namespace {

using testing::HasSubstr;

class SystemCheckTest : public testing::Test {
 protected:
  // A new host without package lists.
  static HostFacts debian(std::string_view version) {
    return parse_host_facts(std::string("os=debian\npackage_architecture=amd64\ndone=yes\nversion=") +
                            std::string(version) + (version == "12" ? "\nlibc=2.36\n" : "\nlibc=2.41\n"))
        .value();
  }

  CheckResult find(const std::string& host, const MessageArg& check) const {
    const auto findings = check_os_compatibility(topology, topology.host(host), facts, release);
    const auto at = std::ranges::find(findings, english_message(check),
                                      [](const CheckResult& entry) { return to_english(entry.check_name); });
    return at == findings.end() ? CheckResult{.verdict = Verdict::not_tested, .message = "no result"} : *at;
  }

  Topology topology = parse_topology(R"(name: shop
hosts: {a: {address: 10.0.0.1}, b: {address: 10.0.0.2}, c: {address: 10.0.0.3}}
components:
  app: {hosts: [a, b, c]}
  database: {primary: a, replicas: [b]}
  cache: {primary: a, replicas: [b], sentinels: [a, b, c]}
)",
                                     "topology.yaml")
                          .value();
  std::map<std::string, HostFacts> facts{{"a", debian("12")}, {"b", debian("12")}, {"c", debian("13")}};
  ProgramRelease release{.package_depends = "adduser, libc6 (>= 2.36), libssl3", .architecture = "amd64"};
};

TEST_F(SystemCheckTest, AcceptsOnlyDebian12And13) {
  EXPECT_EQ(find("a", errors::CheckSystem{}).verdict, Verdict::pass);
  EXPECT_EQ(find("c", errors::CheckSystem{}).verdict, Verdict::pass);
  facts["a"].os_version = "11";
  facts["c"].os = "ubuntu";
  EXPECT_EQ(find("a", errors::CheckSystem{}).verdict, Verdict::fail);
  EXPECT_EQ(find("c", errors::CheckSystem{}).verdict, Verdict::fail);
}

TEST_F(SystemCheckTest, RefusesAPackageThatTheHostCannotRun) {
  EXPECT_EQ(find("a", errors::CheckOwnPackage{}).verdict, Verdict::pass);
  EXPECT_EQ(find("c", errors::CheckOwnPackage{}).verdict, Verdict::pass);
  release.package_depends = "libc6 (>= 2.41)";
  EXPECT_THAT(to_english(find("a", errors::CheckOwnPackage{}).message), HasReason("found_old_libc", {{"debian", 12}}));
  EXPECT_EQ(find("c", errors::CheckOwnPackage{}).verdict, Verdict::pass);
  release.architecture = "arm64";
  EXPECT_EQ(find("c", errors::CheckOwnPackage{}).verdict, Verdict::fail);
}

TEST_F(SystemCheckTest, RefusesAHostWhoseSourcesLackAPackage) {
  EXPECT_THAT(to_english(find("c", errors::CheckPackages{}).message), HasReason("found_no_package_lists"));
  facts["c"].has_package_lists = true;
  facts["c"].installed_packages["openssl"] = "3.5.1-1";
  EXPECT_EQ(find("c", errors::CheckPackages{}).verdict, Verdict::fail);
  EXPECT_EQ(to_english(find("c", errors::CheckPackages{}).message),
            english_message(errors::FoundPackagesMissing{.packages = "redis-sentinel"}));
}

TEST_F(SystemCheckTest, RefusesAReplicaWithAnotherVersionOfPostgresql) {
  EXPECT_EQ(find("b", errors::CheckDatabaseVersion{}).verdict, Verdict::pass);
  facts["b"] = debian("13");
  EXPECT_EQ(find("a", errors::CheckDatabaseVersion{}).verdict, Verdict::pass);
  EXPECT_EQ(find("b", errors::CheckDatabaseVersion{}).verdict, Verdict::fail);
  facts["a"] = debian("13");
  EXPECT_EQ(to_english(find("b", errors::CheckDatabaseVersion{}).message),
            english_message(errors::FoundVersion{.version = 17}));
  facts.erase("a");
  EXPECT_EQ(find("b", errors::CheckDatabaseVersion{}).verdict, Verdict::not_tested);
}

TEST_F(SystemCheckTest, RefusesADatabaseHostThatWasUpgradedInPlace) {
  facts["a"] = debian("13");
  facts["a"].postgresql_cluster_versions = {15};
  facts["a"].installed_packages["postgresql"] = "17+278";
  EXPECT_EQ(find("a", errors::CheckDatabaseVersion{}).verdict, Verdict::fail);
  EXPECT_THAT(to_english(find("a", errors::CheckDatabaseVersion{}).message), HasSubstr("15, 17"));
}

TEST_F(SystemCheckTest, AcceptsAnOlderRedisOnlyAsThePrimary) {
  facts["b"] = debian("13");
  EXPECT_EQ(find("a", errors::CheckCacheVersion{}).verdict, Verdict::pass);
  EXPECT_EQ(find("b", errors::CheckCacheVersion{}).verdict, Verdict::pass);
  facts["b"].is_redis_running = true;
  EXPECT_EQ(find("a", errors::CheckCacheVersion{}).verdict, Verdict::fail) << "it would start as a replica";
  facts["a"].is_redis_running = true;
  EXPECT_EQ(find("a", errors::CheckCacheVersion{}).verdict, Verdict::warn) << "it is replaced next";

  facts = {{"a", debian("13")}, {"b", debian("12")}};
  EXPECT_EQ(find("b", errors::CheckCacheVersion{}).verdict, Verdict::fail);
}

}  // namespace
}  // namespace cc::deploy
