#include "operations/deploy/container/container.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/system/file.h"
#include "base/test_source_path.h"
#include "operations/deploy/container/container_services.h"
#include "operations/deploy/test_util.h"

namespace cc::deploy {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

Topology make_single_node_topology() {
  Topology topology;
  topology.name = "config-center";
  topology.hosts = {{.name = "local", .address = "127.0.0.1", .local = true}};
  topology.app.hosts = {"local"};
  return topology;
}

// A topology with all components, and with a setting of each section.
Topology make_complete_topology() {
  Topology topology;
  topology.name = "Shop production";
  for (const char* name : {"lb1", "lb2", "app1", "app2", "app3", "db1", "db2", "db3", "cache1", "cache2", "mon"})
    topology.hosts.push_back({.name = name});
  topology.load_balancer = {.hosts = {"lb1", "lb2"}};
  topology.app.hosts = {"app1", "app2", "app3"};
  topology.app.settings = {{"server.timeout", "20s"}, {"history.releases", "5000"}};
  topology.app.host_settings = {{"app2", {{"log.level", "debug"}}}};
  topology.database = {.primary = "db1", .replicas = {"db2", "db3"}, .settings = {{"shared_buffers", "256MB"}}};
  topology.cache = {.primary = "cache1", .replicas = {"cache2"}, .sentinels = {"cache1", "cache2", "mon"}};
  topology.prometheus = {.host = "mon"};
  topology.alertmanager = {.host = "mon"};
  topology.grafana = {.host = "mon"};
  topology.container.ports.push_back({.container_port = 8849, .host_port = 8849});
  topology.container.volumes = {{.host_path = "/etc/ssl/certs", .container_path = "/etc/ssl/certs", .read_only = true}};
  topology.container.environment = {{"LOG_LEVEL", "info"}};
  return topology;
}

void expect_files(const std::string& directory, const Topology& topology) {
  for (const RenderedFile& file : render_container_files(topology, "1.2.3")) {
    if (file.path == "Dockerfile") continue;  // that of the repository
    SCOPED_TRACE(file.path);
    expect_golden("container/" + directory + "/" + file.path, file.content);
  }
}

TEST(Container, OneNodeMatchesTheGoldenFiles) {
  expect_files("single", make_single_node_topology());
}

TEST(Container, FullInstallationMatchesTheGoldenFiles) {
  expect_files("full", make_complete_topology());
}

TEST(Container, UsesHealthCheckAndBaseImageOfTheTopology) {
  Topology topology = make_single_node_topology();
  topology.container.base_image = "debian:trixie-slim";
  topology.container.health_check = {.command = {"/app/config-center node health"},
                                     .interval = std::chrono::seconds(10),
                                     .timeout = std::chrono::milliseconds(1'500),
                                     .retries = 2};
  EXPECT_THAT(render_dockerfile(topology), HasSubstr("\nARG BASE_IMAGE=debian:trixie-slim\n"));
  EXPECT_THAT(render_compose_file(topology), HasSubstr("interval: 10s\n    timeout: 1500ms\n    retries: 2\n"));
  EXPECT_THAT(render_compose_file(topology),
              HasSubstr("test: [\"CMD\", \"/app/config-center\", \"node\", \"health\"]"));
}

TEST(Container, HasTheDockerfileOfTheRepository) {
  EXPECT_EQ(render_dockerfile(make_single_node_topology()),
            "# Made by: config-center deploy container dockerfile\n" + read_file(source_path("Dockerfile")).value());
}

TEST(Container, AddsAnotherDataDirectoryToTheImage) {
  Topology topology = make_single_node_topology();
  topology.app.data_dir = "/srv/data";
  EXPECT_THAT(render_dockerfile(topology),
              testing::EndsWith("--chown=10001:10001 [\"/images/server/var/lib/config-center\", \"/srv/data\"]\n"
                                "ENV DATA_DIR=\"/srv/data\"\n"));
}

TEST(Container, RunsAHealthCheckWithShellSyntaxInAShell) {
  Topology topology = make_single_node_topology();
  topology.container.health_check.command = {"test \"$(date +%u)\" = 7 || /app/config-center node health"};
  EXPECT_THAT(render_compose_file(topology),
              HasSubstr(R"(test: ["CMD-SHELL", "test \"$$(date +%u)\" = 7 || /app/config-center node health"])"));
}

TEST(Container, RunsAHealthCheckThatIsAListWithoutAShell) {
  Topology topology = make_single_node_topology();
  topology.container.health_check.command = {"/app/check", "two words", "$HOME"};
  EXPECT_THAT(render_compose_file(topology), HasSubstr(R"(test: ["CMD", "/app/check", "two words", "$$HOME"])"));
}

TEST(Container, MountsSecretsAndLocalFilesOfTheNodes) {
  Topology topology = make_complete_topology();
  topology.app.settings = {{"sso.client_secret", "writtenInTheTopology"}, {"sso.ca_file", "/etc/ssl/sso.pem"}};
  topology.app.host_settings = {{"app2", {{"notifications.mail.password_file", "private/mail"}}}};
  const RenderedFiles files = render_container_files(topology, "1.2.3", {{"private/mail", "readFromAFile"}});
  EXPECT_EQ(get_file(files, "node-files/sso.client_secret").content, "writtenInTheTopology\n");
  EXPECT_EQ(get_file(files, "node-files/app2-notifications.mail.password").content, "readFromAFile");
  for (const RenderedFile& file : files)
    EXPECT_EQ(file.is_secret, file.content.contains("writtenInTheTopology") || file.content.contains("readFromAFile"));
  const std::string compose = get_file(files, "compose.yaml").content;
  EXPECT_THAT(compose, HasSubstr("CONFIG_CENTER_SSO_CLIENT_SECRET_FILE: \"/run/secrets/sso.client_secret\"\n"));
  EXPECT_THAT(compose, HasSubstr("CONFIG_CENTER_SSO_CA_FILE: \"/etc/ssl/sso.pem\"\n"));
  EXPECT_THAT(compose, HasSubstr(", sso.client_secret, app2-notifications.mail.password]\n"));
  EXPECT_THAT(compose, HasSubstr("  sso.client_secret: {file: \"./node-files/sso.client_secret\"}\n"));
}

TEST(Container, PrefersTheEnvironmentOfTheTopologyWithoutSubstitution) {
  Topology topology = make_single_node_topology();
  topology.app.settings = {{"server.timeout", "20s"}};
  topology.container.environment = {{"CONFIG_CENTER_SERVER_TIMEOUT", "5s"}, {"GREETING", "a \"dollar\": $HOME"}};
  const std::string file = render_compose_file(topology);
  EXPECT_THAT(file, HasSubstr("CONFIG_CENTER_SERVER_TIMEOUT: \"5s\"\n"));
  EXPECT_THAT(file, HasSubstr(R"(GREETING: "a \"dollar\": $$HOME")"));
}

TEST(Container, PublishesNodesOnConsecutivePortsWithoutALoadBalancer) {
  Topology topology = make_complete_topology();
  topology.load_balancer.reset();
  topology.container.ports = {{.container_port = 8848, .host_port = 8848}};
  const std::string file = render_compose_file(topology);
  for (const char* port : {"8848:8848/tcp", "8849:8848/tcp", "8850:8848/tcp"})
    EXPECT_THAT(file, HasSubstr(port));
}

TEST(Container, PublishesThePortOfNacosWhereItsClientsExpectIt) {
  Topology topology = make_complete_topology();
  topology.container.ports = {{.container_port = 8848, .host_port = 443}};
  const std::string file = render_compose_file(topology);
  EXPECT_THAT(file, HasSubstr(R"(["443:8848/tcp", "1443:9848/tcp", "127.0.0.1:8404:8404"])"));
  EXPECT_THAT(file, HasSubstr(R"(["444:8848/tcp", "1444:9848/tcp", "127.0.0.1:8405:8404"])"));
}

TEST(Container, CreatesADataDirectoryForEachNodeOnTheHost) {
  Topology topology = make_complete_topology();
  topology.container.volumes = {{.host_path = "/srv/data", .container_path = topology.app.data_dir}};
  EXPECT_THAT(render_compose_file(topology), HasSubstr("source: \"/srv/data/config-center-app2\""));
  EXPECT_THAT(render_compose_file(topology), Not(HasSubstr("  config-center-app2: {}\n")));

  topology.app.hosts = {"app1"};
  EXPECT_THAT(render_compose_file(topology), HasSubstr("source: \"/srv/data\""));
}

TEST(Container, HasNoBackupDirectoryIfTheTopologyNamesAStorage) {
  Topology topology = make_single_node_topology();
  topology.app.settings = {{"backup.storage.type", "local"}};
  EXPECT_THAT(render_compose_file(topology), HasSubstr("./backups/nodes"));
  topology.app.settings = {{"backup.storage.type", "s3"}, {"backup.storage.path", "bucket"}};
  EXPECT_THAT(render_compose_file(topology), Not(HasSubstr("backups")));
}

TEST(Container, NeedsOnlyTheSecretsOfItsServices) {
  EXPECT_THAT(container_secret_names(make_single_node_topology()),
              ElementsAre("jwt_secret", "encryption_key", "tls.pem", "tls.pem.key"));
  EXPECT_THAT(container_secret_names(make_complete_topology()),
              ElementsAre("jwt_secret", "encryption_key", "raft_secret", "database_password", "replication_password",
                          "cache_password", "grafana_admin_password", "tls.pem", "tls.pem.key"));
}

TEST(Container, ReservesMemoryOfTheCacheForSaving) {
  Topology topology = make_complete_topology();
  for (const auto& [max, limit] :
       {std::pair("512mb", "1024m"), {"2gb", "4096m"}, {"1048576", "256m"}, {"700m", "1400m"}}) {
    topology.cache->max_memory = max;
    EXPECT_THAT(render_env_file(topology, "1.2.3"), HasSubstr(std::string("CACHE_MEMORY=") + limit + "\n"));
  }
}

TEST(HostPorts, UsesTheNextPortIfOneIsTaken) {
  HostPortAllocator ports;
  EXPECT_EQ(ports.allocate(8848), 8848);
  EXPECT_EQ(ports.allocate(8848), 8849);
  EXPECT_EQ(ports.allocate(8849), 8850);
  EXPECT_EQ(ports.allocate(8848, "udp"), 8848);
  EXPECT_EQ(ports.allocate(65'535), 65'535);
  EXPECT_EQ(ports.allocate(65'535), 1024);
}

}  // namespace
}  // namespace cc::deploy
