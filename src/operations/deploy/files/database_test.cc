#include "operations/deploy/files/database.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "operations/deploy/test_util.h"

namespace cc::deploy {
namespace {

using testing::HasSubstr;
using testing::Not;

const std::string kSettings(kDatabaseConfigPath), kAccess(kDatabaseHbaPath), kPasswords(kDatabasePgpassPath);

RenderedFiles database_files_on(const Topology& topology, std::string_view host) {
  return render_database_files(topology, make_test_secrets(), topology.host(host));
}
std::string database_content_on(const Topology& topology, std::string_view host, const std::string& path) {
  return get_file(database_files_on(topology, host), path).content;
}

TEST(DatabaseFiles, MatchTheGoldenFiles) {
  const Topology topology = make_full_topology();
  for (const char* host : {"db1", "db2", "db3"})
    expect_golden("database", topology.host(host), database_files_on(topology, host));
}

TEST(DatabaseFiles, ExistOnlyOnHostsOfTheDatabase) {
  Topology topology = make_full_topology();
  EXPECT_TRUE(database_files_on(topology, "app1").empty());
  topology.database.reset();
  EXPECT_TRUE(database_files_on(topology, "db1").empty());
}

TEST(DatabaseFiles, WaitForAReplicaOnlyOnThePrimary) {
  const Topology topology = make_full_topology();
  EXPECT_THAT(database_content_on(topology, "db1", kSettings),
              HasSubstr("\nsynchronous_standby_names = 'ANY 1 (\"db2\", \"db3\")'\n"));
  EXPECT_THAT(database_content_on(topology, "db2", kSettings), Not(HasSubstr("synchronous_standby_names")));
}

TEST(DatabaseFiles, DoNotWaitForTheOnlyReplica) {
  Topology topology = make_full_topology();
  topology.database->replicas = {"db2"};
  EXPECT_THAT(database_content_on(topology, "db1", kSettings), Not(HasSubstr("synchronous")));
}

TEST(DatabaseFiles, UseNoSynchronousCommitsWithoutReplicas) {
  Topology topology = make_full_topology();
  topology.database->replicas.clear();
  EXPECT_THAT(database_content_on(topology, "db1", kSettings), Not(HasSubstr("synchronous")));
  EXPECT_THAT(database_content_on(topology, "db1", kAccess), Not(HasSubstr(kReplicationRole)));
  EXPECT_FALSE(has_file(database_files_on(topology, "db1"), kPasswords));
}

TEST(DatabaseFiles, FollowAChangedPrimary) {
  Topology topology = make_full_topology();
  topology.database->primary = "db2";
  topology.database->replicas = {"db1", "db3"};
  EXPECT_THAT(database_content_on(topology, "db2", kSettings), HasSubstr("'ANY 1 (\"db1\", \"db3\")'"));
  EXPECT_THAT(database_content_on(topology, "db2", kSettings), Not(HasSubstr("primary_conninfo")));
  EXPECT_THAT(database_content_on(topology, "db1", kSettings), HasSubstr("primary_conninfo = 'host=10.0.0.32 "));
  EXPECT_THAT(database_content_on(topology, "db1", kSettings), HasSubstr("primary_slot_name = 'db1'"));
}

TEST(DatabaseFiles, PreferTheSettingsOfTheOperator) {
  Topology topology = make_full_topology();
  topology.database->settings = {{"shared_buffers", "1GB"},
                                 {"Max_WAL_Senders", "20"},
                                 {"log_line_prefix", "it's \\ %m\n"},
                                 {"synchronous_standby_names", ""}};
  const std::string settings = database_content_on(topology, "db1", kSettings);
  EXPECT_THAT(settings, HasSubstr("\nshared_buffers = '1GB'\n"));
  EXPECT_THAT(settings, HasSubstr("\nMax_WAL_Senders = '20'\n"));
  EXPECT_THAT(settings, Not(HasSubstr("max_wal_senders")));
  EXPECT_THAT(settings, HasSubstr("\nsynchronous_standby_names = ''\n"));
  EXPECT_THAT(settings, Not(HasSubstr("ANY 1")));
  EXPECT_THAT(settings, HasSubstr("\nlog_line_prefix = 'it''s \\\\ %m\\n'\n"));
}

TEST(DatabaseFiles, AllowSingleHostsWithTlsUnlessDisabled) {
  Topology topology = make_full_topology();
  EXPECT_THAT(database_content_on(topology, "db1", kAccess),
              HasSubstr("hostssl \"config_center\"   \"config_center\"   10.0.0.21/32 "));
  topology.database->settings = {{"ssl", "OFF"}};
  EXPECT_THAT(database_content_on(topology, "db1", kAccess), Not(HasSubstr("hostssl")));
  EXPECT_THAT(database_content_on(topology, "db2", kSettings), HasSubstr("sslmode=prefer"));
}

TEST(DatabaseFiles, SupportIpv6AddressesAndNames) {
  Topology topology = make_full_topology();
  for (Host& host : topology.hosts) {
    if (host.name == "db1") host.address = "fd00::31";
    if (host.name == "db2") host.address = "db2.example.org";
  }
  EXPECT_THAT(database_content_on(topology, "db1", kAccess), HasSubstr(" fd00::31/128 "));
  EXPECT_THAT(database_content_on(topology, "db1", kAccess), HasSubstr(" db2.example.org "));
  EXPECT_THAT(database_content_on(topology, "db2", kPasswords),
              HasSubstr("\nfd00\\:\\:31:5432:replication:replicator:"));
}

TEST(DatabaseFiles, AllowOnlyPostgresqlToReadPasswords) {
  for (const RenderedFile& file : database_files_on(make_full_topology(), "db2")) {
    EXPECT_EQ(file.owner, "postgres");
    EXPECT_EQ(file.is_secret,
              file.content.contains(make_test_secrets().replication_password) || file.content.contains("keyOfTests"))
        << file.path;
    if (file.is_secret) {
      EXPECT_EQ(file.mode, 0600U) << file.path;
    }
  }
}

TEST(ReplicationSlot, TruncatesTheHostNameToTheLimitOfPostgresql) {
  EXPECT_EQ(replication_slot_name("DB-2.example"), "db_2_example");
}

}  // namespace
}  // namespace cc::deploy
