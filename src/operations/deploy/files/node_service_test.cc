#include "operations/deploy/files/node_service.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "operations/deploy/test_util.h"

namespace cc::deploy {
namespace {

using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

constexpr std::string_view kNodeSettings = "/etc/config-center/config.yaml";
constexpr std::string_view kUnit = "/etc/systemd/system/config-center.service";

RenderedFiles node_files_on(const Topology& topology, std::string_view host) {
  return render_node_files(topology, make_test_secrets(), topology.host(host));
}
std::string settings_on(const Topology& topology, std::string_view host) {
  return get_file(node_files_on(topology, host), kNodeSettings).content;
}
std::string secret_on(const Topology& topology, std::string_view host, const std::string& name) {
  return get_file(node_files_on(topology, host), "/etc/config-center/secrets/" + name).content;
}

TEST(NodeService, MatchesTheGoldenFiles) {
  const Topology topology = make_full_topology();
  for (const std::string& host : topology.app.hosts)
    expect_golden("app", topology.host(host), node_files_on(topology, host));
}

TEST(NodeService, HasNoFilesOnHostsWithoutANode) {
  EXPECT_THAT(node_files_on(make_full_topology(), "db1"), IsEmpty());
}

TEST(NodeService, NumbersNodesInTheOrderOfTheirHostsWithTheSamePeers) {
  Topology topology = make_full_topology();
  topology.app.hosts = {"app3", "app1", "app2"};
  EXPECT_THAT(settings_on(topology, "app3"), HasSubstr("  node_id: 1\n"));
  EXPECT_THAT(settings_on(topology, "app2"), HasSubstr("  node_id: 3\n"));
  for (const std::string& host : topology.app.hosts) {
    EXPECT_THAT(settings_on(topology, host),
                HasSubstr("  peers:\n    - 1@10.0.0.23:7848\n    - 2@10.0.0.21:7848\n    - 3@10.0.0.22:7848\n"));
  }
}

TEST(NodeService, HidesSecretsInTheTextOfATopology) {
  Topology topology = make_full_topology();
  topology.app.settings = {{"backup.storage.credentials", "ID SECRET"}, {"log.level", "warn"}};
  topology.app.host_settings["app2"] = {{"sso.client_secret", "one\"two"}};
  topology.container.environment = {{"CONFIG_CENTER_RAFT_SECRET", "three"}, {"LOG_LEVEL", "info"}};
  EXPECT_EQ(redact_secrets("a: ID SECRET\nb: 'one\"two'\nc: three\nd: warn, info\n", topology),
            "a: ***\nb: '***'\nc: ***\nd: warn, info\n");
  EXPECT_THAT(redact_secrets("a: ID SECRET\nb: \"one\\\"two\"\nc: three\n", topology), Not(HasSubstr("two")));
}

TEST(NodeService, PrefersSettingsOfAHostThenOfAllThenDerivedOnes) {
  Topology topology = make_full_topology();
  topology.app.settings = {{"server.timeout", "20s"}, {"server.host", "10.9.9.9"}, {"log.level", "warn"}};
  topology.app.host_settings["app2"] = {{"log.level", "debug"}, {"server.host", "10.0.0.22"}};
  EXPECT_THAT(settings_on(topology, "app1"), HasSubstr("  level: warn\n"));
  EXPECT_THAT(settings_on(topology, "app1"), HasSubstr("  host: 10.9.9.9\n"));
  EXPECT_THAT(settings_on(topology, "app2"), HasSubstr("  level: debug\n"));
  EXPECT_THAT(settings_on(topology, "app2"), HasSubstr("  host: 10.0.0.22\n"));
  EXPECT_THAT(settings_on(topology, "app2"), HasSubstr("  timeout: 20s\n"));
}

TEST(NodeService, AllowsTheNamesOfTheLoadBalancersForAnonymousReads) {
  Topology topology = make_full_topology();
  topology.security.tls.names = {"config.example.com", "10.0.0.9"};
  EXPECT_THAT(settings_on(topology, "app1"), Not(HasSubstr("anonymous")));
  topology.app.settings = {{"security.anonymous_read", "true"}};
  EXPECT_THAT(settings_on(topology, "app1"), HasSubstr("  anonymous_hosts: config.example.com\n"));
  topology.app.settings["security.anonymous_hosts"] = "config.example.org";
  EXPECT_THAT(settings_on(topology, "app1"), HasSubstr("  anonymous_hosts: config.example.org\n"));
}

TEST(NodeService, ContainsNoUserNames) {
  Topology topology = make_full_topology();
  topology.app.settings = {{"raft.peers", "1@elsewhere:1"}, {"raft.address", "elsewhere:1"}};
  topology.app.host_settings["app2"] = {{"raft.node_id", "9"}};
  const std::string text = settings_on(topology, "app2");
  EXPECT_THAT(text, HasSubstr("  node_id: 2\n"));
  EXPECT_THAT(text, HasSubstr("  address: 10.0.0.22:7848\n"));
  EXPECT_THAT(text, Not(HasSubstr("elsewhere")));
}

TEST(NodeService, StoresSecretsInFilesReadableOnlyByTheNode) {
  Topology topology = make_full_topology();
  topology.app.settings = {{"backup.storage.credentials", "credentialsOfTests"}};
  const Secrets secrets = make_test_secrets();
  for (const RenderedFile& file : node_files_on(topology, "app1")) {
    bool has_secret = false;
    for (const std::string& secret :
         {secrets.raft_secret, secrets.jwt_secret, secrets.encryption_key, secrets.database_password,
          secrets.cache_password, secrets.admin_password, std::string("credentialsOfTests"), std::string("keyOfTests")})
      has_secret |= file.content.contains(secret);
    EXPECT_EQ(file.is_secret, has_secret) << file.path;
    if (!has_secret) continue;
    EXPECT_EQ(file.mode, 0600u) << file.path;
    EXPECT_EQ(file.owner, "config-center") << file.path;
  }
}

TEST(NodeService, PrefersSecretsOfTheOperator) {
  Topology topology = make_full_topology();
  topology.app.settings = {{"security.jwt_secret", "theOperatorsOwnSecretTheOperatorsOwn"}};
  topology.app.host_settings["app2"] = {{"security.jwt_secret_file", "/run/credentials/jwt"}};
  EXPECT_EQ(secret_on(topology, "app1", "security.jwt_secret"), "theOperatorsOwnSecretTheOperatorsOwn\n");
  EXPECT_THAT(settings_on(topology, "app1"), Not(HasSubstr("theOperatorsOwn")));
  EXPECT_THAT(settings_on(topology, "app2"), HasSubstr("  jwt_secret_file: /run/credentials/jwt\n"));
  EXPECT_FALSE(has_file(node_files_on(topology, "app2"), "/etc/config-center/secrets/security.jwt_secret"));
}

TEST(NodeService, CopiesLocalFilesForTheNodeAlone) {
  const TempDirectory directory = TempDirectory::create().value();
  Topology topology = make_full_topology();
  topology.app.settings = {{"sso.client_secret_file", "sso"}, {"sso.ca_file", "/etc/ssl/sso.pem"}};
  EXPECT_THAT(read_local_files(topology.app, directory.path()).error().message, HasSubstr("sso.client_secret_file: "));
  ASSERT_TRUE(write_file(directory.path() / "sso", "fromTheFile\n"));
  Secrets secrets = make_test_secrets();
  secrets.local_files = read_local_files(topology.app, directory.path()).value();
  const RenderedFile copy = get_file(render_node_files(topology, secrets, topology.host("app1")),
                                     "/etc/config-center/secrets/sso.client_secret");
  EXPECT_EQ(copy.content, "fromTheFile\n");
  EXPECT_TRUE(copy.is_secret && copy.mode == 0600 && copy.owner == "config-center");
  EXPECT_THAT(settings_on(topology, "app1"), HasSubstr("  client_secret_file: " + copy.path + "\n"));
  EXPECT_THAT(settings_on(topology, "app1"), HasSubstr("  ca_file: /etc/ssl/sso.pem\n"));
}

TEST(NodeService, ConfiguresNoDatabaseAndCacheIfThereAreNone) {
  Topology topology = make_full_topology();
  topology.database.reset();
  topology.cache.reset();
  const std::string text = settings_on(topology, "app1");
  EXPECT_THAT(text, Not(HasSubstr("database")));
  EXPECT_THAT(text, Not(HasSubstr("cache")));
}

TEST(NodeService, KeepsItsSettingsWhenThePrimaryOfTheDatabaseChanges) {
  Topology topology = make_full_topology();
  topology.database->primary = "db2";
  topology.database->replicas = {"db1"};
  EXPECT_THAT(settings_on(topology, "app1"), HasSubstr("  host:\n    - 10.0.0.31:5432\n    - 10.0.0.32:5432\n"));
}

TEST(NodeService, ConnectsToThePrimaryOfTheCacheWithoutSentinels) {
  Topology topology = make_full_topology();
  topology.cache->sentinels.clear();
  const std::string text = settings_on(topology, "app1");
  EXPECT_THAT(text, HasSubstr("cache:\n  host: 10.0.0.41\n"));
  EXPECT_THAT(text, Not(HasSubstr("sentinel")));
  EXPECT_FALSE(has_file(node_files_on(topology, "app1"), "/etc/config-center/secrets/cache.sentinel_password"));
}

TEST(NodeService, QuotesYamlValues) {
  Topology topology = make_full_topology();
  topology.app.settings = {{"log.level", "null"},
                           {"cache.key_prefix", "shop: {a}\n# \"b\" \\"},
                           {"backup.schedule.cron", "0 3 * * *"},
                           {"monitoring.metrics_path", ""}};
  const std::string text = settings_on(topology, "app1");
  EXPECT_THAT(text, HasSubstr("  level: \"null\"\n"));
  EXPECT_THAT(text, HasSubstr("  key_prefix: \"shop: {a}\\x0a# \\\"b\\\" \\\\\"\n"));
  EXPECT_THAT(text, HasSubstr("  schedule.cron: \"0 3 * * *\"\n"));
  EXPECT_THAT(text, HasSubstr("  metrics_path: \"\"\n"));
}

TEST(NodeService, PutsIpv6AddressesInBrackets) {
  Topology topology = make_full_topology();
  for (std::size_t i = 0; i < topology.hosts.size(); ++i)
    topology.hosts[i].address = "fd00::" + std::to_string(i + 1);
  const std::string text = settings_on(topology, "app1");
  EXPECT_THAT(text, HasSubstr("  address: \"[fd00::3]:7848\"\n"));
  EXPECT_THAT(text, HasSubstr("  host: \"::\"\n"));
}

TEST(NodeService, CanWriteToItsDataDirectoryAnywhere) {
  Topology topology = make_full_topology();
  EXPECT_THAT(get_file(node_files_on(topology, "app1"), kUnit).content, HasSubstr("\nStateDirectory=config-center\n"));
  topology.app.data_dir = "/srv/center";
  const std::string text = get_file(node_files_on(topology, "app1"), kUnit).content;
  EXPECT_THAT(text, HasSubstr("\nReadWritePaths=-/srv/center\n"));
  EXPECT_THAT(text, HasSubstr("\nRequiresMountsFor=/srv/center\n"));
  EXPECT_THAT(text, Not(HasSubstr("StateDirectory")));
  EXPECT_THAT(settings_on(topology, "app1"), HasSubstr("data_dir: /srv/center\n"));
}

TEST(NodeService, StoresBackupsOutsideOfItsDataDirectoryUnlessTheTopologyDecides) {
  Topology topology = make_full_topology();
  EXPECT_THAT(settings_on(topology, "app1"), HasSubstr("  storage.path: /var/lib/config-center-backups\n"));
  topology.app.settings = {{"backup.storage.path", "/backups"}};
  EXPECT_THAT(settings_on(topology, "app1"), HasSubstr("  storage.path: /backups\n"));
  topology.app.settings = {{"backup.storage.type", "s3"}};
  EXPECT_THAT(settings_on(topology, "app1"), Not(HasSubstr("storage.path")));
}

TEST(NodeService, GetsTheConfiguredTimeToStop) {
  Topology topology = make_full_topology();
  EXPECT_THAT(get_file(node_files_on(topology, "app1"), kUnit).content, HasSubstr("\nTimeoutStopSec=90s\n"));
  topology.app.settings = {{"server.drain", "5m"}, {"server.stop_timeout", "1m"}};
  EXPECT_THAT(get_file(node_files_on(topology, "app1"), kUnit).content, HasSubstr("\nTimeoutStopSec=420s\n"));
}

TEST(NodeService, CanUsePortsBelow1024OnlyIfConfigured) {
  Topology topology = make_full_topology();
  EXPECT_THAT(get_file(node_files_on(topology, "app1"), kUnit).content, HasSubstr("\nCapabilityBoundingSet=\n"));
  topology.app.port = 443;
  EXPECT_THAT(get_file(node_files_on(topology, "app1"), kUnit).content,
              HasSubstr("\nAmbientCapabilities=CAP_NET_BIND_SERVICE\n"));
}

}  // namespace
}  // namespace cc::deploy
