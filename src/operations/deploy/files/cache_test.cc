#include "operations/deploy/files/cache.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "operations/deploy/test_util.h"

namespace cc::deploy {
namespace {

using testing::HasSubstr;
using testing::Not;

constexpr std::string_view kServer = "/etc/redis/redis.conf", kSentinel = "/etc/redis/sentinel.conf";

RenderedFiles cache_files_on(const Topology& topology, std::string_view host) {
  return render_cache_files(topology, make_test_secrets(), topology.host(host));
}
RenderedFile cache_file_on(const Topology& topology, std::string_view host, std::string_view path) {
  return get_file(cache_files_on(topology, host), path);
}

TEST(CacheFiles, MatchTheGoldenFiles) {
  const Topology topology = make_full_topology();
  for (const char* host : {"cache1", "cache2", "monitor1"})
    expect_golden("cache", topology.host(host), cache_files_on(topology, host));
}

TEST(CacheFiles, ExistOnlyOnHostsOfTheCache) {
  Topology topology = make_full_topology();
  EXPECT_TRUE(cache_files_on(topology, "app1").empty());
  EXPECT_FALSE(has_file(cache_files_on(topology, "monitor1"), kServer));
  topology.cache.reset();
  EXPECT_TRUE(cache_files_on(topology, "cache1").empty());
}

TEST(CacheFiles, AreCreatedOnceIfSentinelsChangeThem) {
  EXPECT_TRUE(cache_file_on(make_full_topology(), "cache1", kServer).create_only);
  EXPECT_TRUE(cache_file_on(make_full_topology(), "cache1", kSentinel).create_only);
}

TEST(CacheMemory, IsRaisedInRunningServersWithSentinels) {
  Topology topology = make_full_topology();
  const auto check = [&](const std::string& memory) {
    topology.cache->max_memory = memory;
    return make_cache_limits_stage(topology, make_test_secrets(), {}).steps.at(0).check_script;
  };
  EXPECT_THAT(check("600mb"), HasSubstr("\nlimit='629145600'\n"));
  EXPECT_THAT(check("2G"), HasSubstr("\nlimit='2000000000'\n"));
  EXPECT_THAT(check("1048576"), HasSubstr("\nlimit='1048576'\n"));
  topology.cache->sentinels.clear();
  EXPECT_TRUE(make_cache_limits_stage(topology, make_test_secrets(), {}).steps.empty()) << "the file is written again";
}

TEST(CacheFiles, FollowTheTopologyWithoutSentinels) {
  Topology topology = make_full_topology();
  topology.cache->sentinels.clear();
  EXPECT_FALSE(has_file(cache_files_on(topology, "monitor1"), kSentinel));
  EXPECT_FALSE(cache_file_on(topology, "cache2", kServer).create_only);
  EXPECT_THAT(cache_file_on(topology, "cache2", kServer).content, HasSubstr("\nreplicaof 10.0.0.41 6379\n"));
  topology.cache->primary = "cache2";
  topology.cache->replicas = {"cache1"};
  EXPECT_THAT(cache_file_on(topology, "cache2", kServer).content, Not(HasSubstr("replicaof")));
  EXPECT_THAT(cache_file_on(topology, "cache1", kServer).content, HasSubstr("\nreplicaof 10.0.0.42 6379\n"));
}

TEST(CacheFiles, RequireAReplicaOnlyIfOneRemainsAfterTheLossOfAServer) {
  Topology topology = make_full_topology();
  const auto with_replicas = [&](std::vector<std::string> replicas) {
    topology.cache->replicas = std::move(replicas);
    return cache_file_on(topology, "cache1", kServer).content;
  };
  EXPECT_THAT(with_replicas({}), HasSubstr("\nmin-replicas-to-write 0\n"));
  EXPECT_THAT(with_replicas({"cache2"}), HasSubstr("\nmin-replicas-to-write 0\n"));
  EXPECT_THAT(with_replicas({"cache2", "monitor1"}), HasSubstr("\nmin-replicas-to-write 1\n"));
}

TEST(CacheFiles, RequireAMajorityOfTheSentinels) {
  Topology topology = make_full_topology();
  EXPECT_THAT(cache_file_on(topology, "cache1", kSentinel).content,
              HasSubstr("\nsentinel monitor config-center 10.0.0.41 6379 2\n"));
  topology.cache->sentinels = {"cache1", "cache2", "monitor1", "app1", "app2"};
  EXPECT_THAT(cache_file_on(topology, "app2", kSentinel).content,
              HasSubstr("\nsentinel monitor config-center 10.0.0.41 6379 3\n"));
}

TEST(CacheFiles, LetSentinelsResolveNamesIfThereAreAny) {
  Topology topology = make_full_topology();
  EXPECT_THAT(cache_file_on(topology, "cache2", kSentinel).content, HasSubstr("\nsentinel resolve-hostnames no\n"));
  for (Host& host : topology.hosts)
    host.address = host.name + ".example.org";
  EXPECT_THAT(cache_file_on(topology, "cache2", kSentinel).content, HasSubstr("\nsentinel resolve-hostnames yes\n"));
  EXPECT_THAT(cache_file_on(topology, "cache2", kServer).content, HasSubstr("\nbind * -::*\n"));
}

TEST(CacheFiles, AreNotReadableForOtherUsers) {
  for (const RenderedFile& file : cache_files_on(make_full_topology(), "cache1")) {
    EXPECT_EQ(file.is_secret,
              file.content.contains(make_test_secrets().cache_password) || file.content.contains("keyOfTests"))
        << file.path;
    if (!file.is_secret) continue;
    EXPECT_EQ(file.mode & 0037, 0U) << file.path;
    EXPECT_EQ(file.owner, "redis") << file.path;
  }
}

}  // namespace
}  // namespace cc::deploy
