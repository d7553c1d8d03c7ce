#include "operations/deploy/topology/topology.h"

#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <yaml-cpp/yaml.h>

#include "base/test_errors.h"
#include "base/text/text.h"
#include "operations/deploy/topology/errors.h"
#include "operations/deploy/topology/topology_templates.h"

namespace cc::deploy {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

constexpr std::string_view kSmall = R"(name: shop
hosts:
  a: {address: 10.0.0.1}
  b: {address: 10.0.0.2}
  c: {address: 10.0.0.3}
components:
  app: {hosts: [a, b, c]}
)";

std::string parse_error_message(std::string text) {
  const auto topology = parse_topology(text, "topology.yaml");
  return topology ? "it was taken" : topology.error().message;
}
// The small topology with an additional `component`, indented by two.
std::string with_component(std::string_view component) {
  return parse_error_message(std::string(kSmall) + std::string(component));
}

TEST(Topology, HasDefaults) {
  const Topology topology = parse_topology(kSmall, "topology.yaml").value();
  EXPECT_EQ(topology.name, "shop");
  ASSERT_EQ(topology.hosts.size(), 3u);
  EXPECT_EQ(topology.host("b").address, "10.0.0.2");
  EXPECT_THAT(topology.app.hosts, ElementsAre("a", "b", "c"));
  EXPECT_EQ(topology.app.port, 8848);
  EXPECT_FALSE(topology.database);
  EXPECT_EQ(topology.container.ports.size(), 1u);
}

TEST(Topology, RefusesRequirementsThatNoSupportedSystemMeets) {
  const auto requiring = [](std::string_view os, std::string_view postgresql) {
    return with_component(
        fmt::format("requirements: {{software: {{os: {}, dependencies: [{{name: postgresql, version: '{}'}}]}}}}\n", os,
                    postgresql));
  };
  EXPECT_EQ(requiring("{name: debian, version: '13'}", "17"), "it was taken");
  EXPECT_EQ(requiring("{version: '>=12'}", ">15.4 <16"), "it was taken");
  EXPECT_THAT(requiring("{name: ubuntu}", "15"), HasReason("topology_not_debian"));
  EXPECT_THAT(requiring("{version: '11'}", "15"), HasReason("topology_debian_version"));
  EXPECT_THAT(requiring("{version: '13'}", "15"), HasSubstr("have 17 (Debian 13)"));
  EXPECT_THAT(requiring("{name: debian}", "16"), HasSubstr("have 15 (Debian 12), 17 (Debian 13)"));
}

TEST(Topology, AcceptsEveryTemplate) {
  for (const auto& [name, text] : topology_templates()) {
    const auto topology = parse_topology(text, name);
    EXPECT_TRUE(topology) << topology.error().message;
  }
  const Topology full = parse_topology(get_topology_template("full").value(), "full.yaml").value();
  EXPECT_THAT(full.cache->sentinels, ElementsAre("cache1", "cache2", "monitor1"));
  EXPECT_TRUE(full.requirements.software.os.version.contains("12.11"));
  EXPECT_EQ(full.requirements.software.dependencies.size(), 3u);
  EXPECT_EQ(full.host("db1").ssh.user, "deploy");
}

// A comment counts as a key if it begins with "key:" or with "- ".
std::string with_commented_keys(std::string_view text) {
  std::string all;
  for (const std::string_view line : split(text, '\n')) {
    const std::size_t mark = line.find_first_not_of(' ');
    const bool comment = mark != std::string_view::npos && line.substr(mark).starts_with("# ");
    const std::string_view rest = comment ? trim(line.substr(mark + 2)) : "", word = rest.substr(0, rest.find(' '));
    const bool key = word == "-" || (word.ends_with(':') && to_ascii_lower(word.front()) == word.front());
    all += key ? fmt::format("{}{}\n", line.substr(0, mark), line.substr(mark + 2)) : fmt::format("{}\n", line);
  }
  return all;
}

// The same place for all hosts, for all items of a list, and for nested routes.
std::string normalize_path(std::string_view path) {
  std::vector<std::string_view> parts;
  for (const std::string_view part : split(path, '.')) {
    const bool host = parts.size() == 1 && (parts[0] == "hosts" || parts[0] == "sites");
    const bool nested = part == "routes" && !parts.empty() && parts.back() == part;
    if (!parse_uint(part, "item") && !nested) parts.push_back(host ? "NAME" : part);
  }
  return fmt::format("{}", fmt::join(parts, "."));
}

constexpr std::string_view kUnknownKey = "zzzzzzzzzzzzzzzz";

// Collects the keys, and adds an unknown one to each mapping. Its error lists all keys that are known there.
void collect_keys(YAML::Node node, const std::string& above, std::set<std::string>& keys) {
  if (node.IsSequence())
    for (const YAML::Node item : node)
      collect_keys(item, above, keys);
  if (!node.IsMap()) return;
  for (const auto& member : node) {
    keys.insert(normalize_path(above + member.first.Scalar()));
    if (member.first.Scalar() == "panels") continue;  // monitoring/dashboard.h reads them
    collect_keys(member.second, above + member.first.Scalar() + ".", keys);
  }
  node[std::string(kUnknownKey)] = "1";
}

TEST(Topology, HasEveryKeyInTheFullTemplate) {
  const YAML::Node root = YAML::Load(with_commented_keys(get_topology_template("full").value()));
  std::set<std::string> documented, known;
  collect_keys(root, "", documented);
  const std::string errors = parse_error_message(YAML::Dump(root));
  constexpr std::string_view kBefore = "unknown key \"", kAfter = "\"; known: ";
  for (const std::string_view line : split(errors, '\n')) {
    if (!line.contains(kBefore)) continue;
    ASSERT_THAT(std::string(line), HasSubstr(std::string(kUnknownKey))) << "the template has a wrong key";
    const std::size_t begin = line.find(kBefore) + kBefore.size();
    const std::string above(line.substr(begin, line.find(kUnknownKey) - begin));
    if (above == "components.app.host_settings.") continue;  // the names of hosts
    for (const std::string_view key : split(line.substr(line.find(kAfter) + kAfter.size()), ','))
      known.insert(normalize_path(above + std::string(trim(key))));
  }
  ASSERT_TRUE(known.contains("requirements.hardware.cpu.frequency"));
  for (const std::string& key : known)
    EXPECT_TRUE(documented.contains(key)) << "examples/topologies/full.yaml lacks " << key;
}

TEST(Topology, PassesExternalServersToTheNodesWithTlsByDefault) {
  const Topology topology = parse_topology(std::string(kSmall) + R"(external:
  database: {host: [pg1, "pg2:6432"], database: center, username: shop, password_file: secrets/pg}
  cache: {sentinels: ["s1:26379", "s2:26379"], sentinel_primary: main}
)",
                                           "t")
                                .value();
  EXPECT_FALSE(topology.database || topology.cache);
  EXPECT_TRUE(has_external_database(topology));
  EXPECT_TRUE(has_external_cache(topology));
  const auto& settings = topology.app.settings;
  EXPECT_EQ(settings.at("database.host"), "pg1,pg2:6432");
  EXPECT_EQ(settings.at("database.sslmode"), "verify-full");
  EXPECT_EQ(settings.at("database.root_certificate"), kSystemCaFile);
  EXPECT_EQ(settings.at("cache.sentinels"), "s1:26379,s2:26379");
  EXPECT_EQ(settings.at("cache.tls.enabled"), "true");
}

TEST(Topology, RejectsIncompleteOrAmbiguousExternalServers) {
  EXPECT_THAT(with_component("external: {database: {host: pg}}\n"),
              HasReason("field_key_missing", {{"key", "external.database.username"}}));
  EXPECT_THAT(with_component("external: {cache: {host: r, password: x}}\n"), HasSubstr("password_file"));
  EXPECT_THAT(with_component("external: {cache: {host: r, sentinels: 's:1', sentinel_primary: m}}\n"),
              HasReason("topology_host_with_sentinels"));
  EXPECT_THAT(with_component("  cache: {primary: a}\nexternal: {cache: {host: r}}\n"),
              HasReason("topology_two_caches"));
}

TEST(Topology, RejectsTwoSourcesOfOneSecret) {
  EXPECT_THAT(with_component("backup: {storage: {credentials: a b, credentials_file: c}}\n"),
              HasReason("topology_secret_twice"));
  EXPECT_THAT(parse_error_message("name: x\nhosts: {a: {address: 1.1.1.1}}\ncomponents:\n  database: {primary: a}\n"
                                  "  app: {hosts: [a], settings: {database.password_file: pg}}\n"),
              HasReason("topology_deployed_password", {{"section", "database"}, {"directory", "secrets"}}));
}

TEST(Topology, AcceptsCredentialsAsAMappingAndAHealthCheckAsAList) {
  const Topology topology = parse_topology(std::string(kSmall) + R"(
backup: {storage: {type: s3, credentials: {access_key_id: a, secret_access_key: b}}}
container: {health_check: {command: [CMD, /app/check, two words]}}
)",
                                           "t")
                                .value();
  EXPECT_EQ(topology.app.settings.at("backup.storage.credentials"), R"({"access_key_id":"a","secret_access_key":"b"})");
  EXPECT_THAT(topology.container.health_check.command, ElementsAre("/app/check", "two words"));
  EXPECT_THAT(with_component("container: {health_check: {command: []}}\n"), HasReason("topology_not_command"));
}

TEST(Topology, SupportsNestedSettingsAndSettingsOfHosts) {
  const Topology read = parse_topology(R"(name: shop
hosts: {a: {address: 10.0.0.1, ssh: {port: 2222, jump: b}}}
ssh: {user: deploy, port: 22}
components:
  app:
    hosts: a
    settings: {server: {timeout: 20s, tls.key_file: /k}, log.level: debug}
    host_settings: {a: {server.timeout: 10s}}
)",
                                       "t")
                            .value();
  EXPECT_EQ(read.app.settings.at("server.timeout"), "20s");
  EXPECT_EQ(read.app.settings.at("server.tls.key_file"), "/k");
  EXPECT_EQ(read.app.host_settings.at("a").at("server.timeout"), "10s");
  EXPECT_EQ(read.host("a").ssh.user, "deploy");
  EXPECT_EQ(read.host("a").ssh.port, 2222);
}

TEST(Topology, ReportsEachErrorWithItsLine) {
  const std::string error_text = parse_error_message(R"(name: shop
hosts:
  a: {address: 10.0.0.1, adress: x}
  b: {address: 10.0.0.2}
componets:
  app: {hosts: [a]}
components:
  app:
    hosts: [a]
    port: 70000
    raft_port: x
)");
  EXPECT_THAT(error_text,
              HasReason("field_misspelled_key",
                        {{"context", "topology.yaml line 3"}, {"key", "hosts.a.adress"}, {"near", "address"}}));
  EXPECT_THAT(error_text,
              HasReason("field_misspelled_key",
                        {{"context", "topology.yaml line 5"}, {"key", "componets"}, {"near", "components"}}));
  EXPECT_THAT(error_text, HasSubstr("topology.yaml line 10: components.app.port: \"70000\" is not a port"));
  EXPECT_THAT(error_text, HasSubstr("topology.yaml line 11: components.app.raft_port: \"x\" is not a port"));
}

TEST(Topology, RejectsOtherDocuments) {
  EXPECT_THAT(parse_error_message("a: [\n"), HasSubstr("topology.yaml"));
  EXPECT_THAT(parse_error_message("- a\n"), HasReason("topology_without_sections"));
  EXPECT_THAT(parse_error_message("{}"), HasReason("field_key_missing", {{"key", "name"}}));
  EXPECT_THAT(parse_error_message("name: [a]\nhosts: x\ncomponents: {app: {hosts: {}}}\n"),
              HasReason("field_not_single"));
  EXPECT_THAT(parse_error_message("name: a\nname: b\n"), HasSubstr("line 2, column 1: duplicate key \"name\""));
}

TEST(Topology, RequiresEachHostExactlyOnce) {
  EXPECT_THAT(
      with_component("  prometheus: {host: d}\n"),
      HasReason("topology_misspelled_host", {{"context", "line 8: components.prometheus.host"}, {"name", "d"}}));
  EXPECT_THAT(with_component("  load_balancer: {hosts: [a, a]}\n"), HasReason("topology_host_twice", {{"host", "a"}}));
  EXPECT_THAT(with_component("  database: {primary: a, replicas: [a]}\n"),
              HasReason("topology_already_primary", {{"host", "a"}}));
  EXPECT_THAT(parse_error_message(
                  "name: x\nhosts: {a: {address: 1.1.1.1}, b: {address: 1.1.1.1}}\ncomponents: {app: {hosts: [a]}}\n"),
              HasReason("topology_address_twice", {{"address", "1.1.1.1"}, {"host", "a"}}));
  EXPECT_THAT(parse_error_message("name: x\nhosts: {a: {}}\ncomponents: {app: {hosts: [a]}}\n"),
              HasReason("topology_no_address", {{"context", "hosts.a"}}));
}

TEST(Topology, RejectsCommandsInNamesAndAddresses) {
  EXPECT_THAT(parse_error_message("name: 'x; rm'\nhosts: {a: {address: 1.1.1.1}}\ncomponents: {app: {hosts: [a]}}\n"),
              HasReason("topology_not_name"));
  EXPECT_THAT(parse_error_message("name: x\nhosts: {a: {address: '$(id)'}}\ncomponents: {app: {hosts: [a]}}\n"),
              HasReason("topology_not_address"));
  EXPECT_THAT(
      parse_error_message("name: x\nhosts: {a: {address: 1.1.1.1, ssh: {user: '-oProxyCommand=x'}}}\ncomponents: {app: "
                          "{hosts: [a]}}\n"),
      HasSubstr("hosts.a.ssh.user"));
}

TEST(Topology, RejectsImpossibleNumbersOfHosts) {
  EXPECT_THAT(
      parse_error_message(
          "name: x\nhosts: {a: {address: 1.1.1.1}, b: {address: 1.1.1.2}}\ncomponents: {app: {hosts: [a, b]}}\n"),
      HasReason("topology_even_nodes", {{"nodes", 2}, {"fewer", 1}}));
  EXPECT_THAT(with_component("  cache: {primary: a, replicas: [b], sentinels: [a, b]}\n"),
              HasReason("topology_sentinel_count", {{"sentinels", 2}}));
  EXPECT_THAT(with_component("  cache: {primary: a, sentinels: [a, b, c]}\n"), HasReason("topology_no_replica"));
  EXPECT_THAT(with_component("  load_balancer: {hosts: [a], virtual_address: 10.0.0.9/24, interface: eth0}\n"),
              HasReason("topology_one_balancer"));
  EXPECT_THAT(with_component("  load_balancer: {hosts: [a, b], virtual_address: 10.0.0.3/24, interface: eth0}\n"),
              HasReason("topology_virtual_address_taken", {{"host", "c"}}));
}

TEST(Topology, RejectsContradictorySettings) {
  EXPECT_THAT(with_component("  database: {primary: a, settings: {port: 5433}}\n"),
              HasReason("topology_computed_setting", {{"setting", "port"}}));
  EXPECT_THAT(parse_error_message(
                  "name: x\nhosts: {a: {address: 1.1.1.1}}\ncomponents: {app: {hosts: [a], data_dir: /home/x}}\n"),
              HasReason("topology_hidden_directory", {{"directory", "/home"}}));
  EXPECT_THAT(parse_error_message("name: x\nhosts: {db-1: {address: 1.1.1.1}, db_1: {address: 1.1.1.2}}\n"
                                  "components: {app: {hosts: [db-1]}, database: {primary: db-1, replicas: [db_1]}}\n"),
              HasReason("topology_same_slot"));
}

TEST(Topology, RejectsTwoComponentsWithOnePortOnAHost) {
  EXPECT_THAT(with_component("  load_balancer: {hosts: [a], port: 8848}\n"),
              HasReason("topology_port_taken", {{"context", "components.load_balancer.port"},
                                                {"port", 8848},
                                                {"host", "a"},
                                                {"owner", errors::PortOfNode{}}}));
  EXPECT_THAT(with_component("  load_balancer: {hosts: [a], port: 8080}\n"), HasSubstr("it was taken"));
  EXPECT_THAT(with_component("  prometheus: {host: a, port: 9093}\n  alertmanager: {host: a}\n"),
              HasReason("topology_port_taken", {{"port", 9093}, {"host", "a"}, {"owner", "Prometheus"}}));
  EXPECT_THAT(with_component("  exporters: {node_port: 7848}\n"),
              HasReason("topology_port_taken", {{"port", 7848}, {"host", "a"}, {"owner", errors::PortOfRaft{}}}));
}

TEST(Topology, AddsItsMonitoringSectionToOurs) {
  constexpr std::string_view kText = R"(name: shop
hosts: {a: {address: 10.0.0.1}}
components: {app: {hosts: [a]}}
monitoring:
  metrics: {scrape_interval: 30s, retention_period: 90d, targets: [{job: shop, targets: ["10.0.0.71:9000"], labels: {team: shop}}]}
  alerts:
    rules: [{name: ShopSlow, expr: "shop_slow > 1", duration: 10m, labels: {severity: warning}, annotations: {summary: slow}}]
    receivers: [{name: operators, type: webhook, config: {url: "http://10.0.0.71/"}}]
    routes: [{receiver: operators, matchers: ['severity="critical"'], routes: [{receiver: operators, group_by: [host]}]}]
  dashboards: {refresh_interval: 1m, templates: [{name: Shop, panels: [{title: Up, type: gauge, query: up}]}]}
)";
  const auto read = parse_topology(kText, "topology.yaml");
  ASSERT_TRUE(read) << read.error().message;
  const MonitoringSpec& monitoring = read->monitoring;
  EXPECT_EQ(monitoring.retention, "90d");
  EXPECT_EQ(monitoring.targets.at(0).labels.at("team"), "shop");
  EXPECT_EQ(monitoring.rules.at(0).duration, "10m");
  EXPECT_EQ(monitoring.routes.at(0).routes.at(0).group_by.at(0), "host");
  EXPECT_EQ(monitoring.dashboards.at(0).refresh_interval, std::chrono::minutes(1));
}

TEST(Topology, ReportsErrorsInItsMonitoringSection) {
  const auto error_text = [](std::string_view monitoring) {
    const auto read =
        parse_topology("name: shop\nhosts: {a: {address: 10.0.0.1}}\ncomponents: {app: {hosts: [a]}}\nmonitoring: " +
                           std::string(monitoring) + "\n",
                       "topology.yaml");
    return read ? std::string("accepted") : read.error().message;
  };
  EXPECT_THAT(error_text("{alerts: {receivers: [{name: a, type: pigeon}]}}"), HasReason("unknown_receiver_type"));
  EXPECT_THAT(error_text("{alerts: {receivers: [{name: a, type: email, config: {auth_password: x}}]}}"),
              HasSubstr("auth_password_file"));
  EXPECT_THAT(error_text("{alerts: {routes: [{receiver: unknown}]}}"), HasReason("topology_no_receiver"));
  EXPECT_THAT(error_text("{metrics: {targets: [{job: 'a b', targets: [x]}]}}"), HasReason("topology_not_name"));
  EXPECT_THAT(error_text("{dashboards: {templates: [{name: a, panels: [{title: t, type: pie, query: up}]}]}}"),
              HasReason("panel_type_unknown"));
  EXPECT_THAT(error_text("{alarms: {}}"), HasSubstr("alarms"));
}

TEST(Topology, ConfiguresTheArchiveInItsBackupSection) {
  const auto with = [](std::string_view settings) {
    return parse_topology(
        fmt::format("name: shop\nhosts: {{a: {{address: 10.0.0.1}}}}\ncomponents: {{app: {{hosts: [a]}}}}\n"
                    "backup: {{archive: {}}}\n",
                    settings),
        "topology.yaml");
  };
  EXPECT_THAT(with("included").value().app.settings, testing::ElementsAre(testing::Pair("backup.archive", "included")));
  EXPECT_THAT(with("both").error(), HasReason("topology_not_archive_mode"));
}

TEST(Topology, PassesItsBackupSectionToTheNodes) {
  constexpr std::string_view kText =
      "name: shop\nhosts: {a: {address: 10.0.0.1}}\ncomponents: {app: {hosts: [a]}}\n"
      "backup: {schedule: {cron: '0 3 * * *', enabled: true}, retention: {max_age: 14d}, storage: {path: /backups}}\n";
  const Topology topology = parse_topology(kText, "topology.yaml").value();
  EXPECT_THAT(topology.app.settings, testing::UnorderedElementsAre(testing::Pair("backup.schedule.cron", "0 3 * * *"),
                                                                   testing::Pair("backup.schedule.enabled", "true"),
                                                                   testing::Pair("backup.retention.max_age", "14d"),
                                                                   testing::Pair("backup.storage.path", "/backups")));
  EXPECT_THAT(parse_topology("name: shop\nhosts: {a: {address: 10.0.0.1}}\n"
                             "components: {app: {hosts: [a], settings: {backup.schedule.cron: '@daily'}}}\n"
                             "backup: {schedule: {cron: '0 3 * * *', often: true}}\n",
                             "topology.yaml")
                  .error()
                  .message,
              testing::AllOf(HasReason("topology_setting_twice"), HasSubstr("often")));
}

}  // namespace
}  // namespace cc::deploy
