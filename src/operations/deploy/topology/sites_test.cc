// What a deployment makes of the sites of a topology: examples/topologies/sites.yaml.
#include "operations/deploy/topology/sites.h"

#include <algorithm>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/test_errors.h"
#include "operations/deploy/checks/network_check.h"
#include "operations/deploy/steps/deployment_history.h"
#include "operations/deploy/steps/deployment_lock.h"
#include "operations/deploy/steps/deployment_stages.h"
#include "operations/deploy/test_util.h"
#include "operations/deploy/topology/node_ids.h"
#include "operations/deploy/topology/topology_templates.h"

namespace cc::deploy {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

class Sites : public testing::Test {
 protected:
  // The example, with one piece of its text replaced.
  static Result<Topology> example(std::string_view from = "", std::string_view to = "") {
    std::string text(get_topology_template("sites").value());
    return parse_topology(text.replace(text.find(from), from.size(), to), "sites.yaml");
  }
  static std::string problem(std::string_view from, std::string_view to) {
    const auto read = example(from, to);
    return read ? "" : read.error().message;
  }

  std::string file_content(std::string_view host, std::string_view path) const {
    return get_file(render_host_files(topology, secrets, topology.host(host)), path).content;
  }
  Stages stages(std::uint64_t last_restore = 0) const {
    return remove_skipped_site_steps(topology, make_deployment_stages({.topology = topology,
                                                                       .secrets = secrets,
                                                                       .release = make_installed_release("1.0.0-1"),
                                                                       .run = {},
                                                                       .take_backup = true,
                                                                       .last_restore_run_number = last_restore}));
  }
  static std::vector<std::string> stage_names(const Stages& all) {
    std::vector<std::string> names;
    for (const Stage& stage : all)
      if (!stage.steps.empty()) names.push_back(stage.name);
    return names;
  }

  Topology topology = example().value();
  Secrets secrets = make_test_secrets();
};

TEST_F(Sites, AreValidatedLikeComponents) {
  constexpr std::string_view kObservers = "observers: [sg1, sg2]";
  EXPECT_THAT(problem(kObservers, "observers: []"), HasSubstr("sites.singapore.observers: is empty"));
  EXPECT_THAT(problem(kObservers, "observers: [sg1, sg3]"), HasReason("topology_misspelled_host", {{"name", "sg3"}}));
  EXPECT_THAT(problem(kObservers, "observers: [sg1, app3]"),
              HasReason("topology_site_host_has_component", {{"host", "app3"}}));
  EXPECT_THAT(problem("sites:\n", "sites:\n  tokyo: {observers: [sg1]}\n"),
              HasReason("topology_host_in_two_sites", {{"host", "sg1"}, {"site", "tokyo"}}));
  EXPECT_THAT(problem("10.1.0.10/24", "10.0.0.10/24"),
              HasReason("topology_virtual_address_taken", {{"host", "components.load_balancer"}}));
  EXPECT_THAT(problem("      hosts: [sg1, sg2]", "      port: 7848\n      hosts: [sg1, sg2]"),
              HasReason("topology_port_taken",
                        {{"context", "sites.singapore.load_balancer.port"}, {"port", 7848}, {"host", "sg1"}}));
  EXPECT_THAT(problem("    tls:", "    settings: {protocols.apollo_port: 8080}\n    tls:"),
              HasReason("topology_setting_per_host"));
}

TEST_F(Sites, GetNothingThatLogsUsersIn) {
  secrets.secondary_jwt_secret = "previousSecretOfTokens";
  topology.app.settings["sso.client_secret"] = "secretAtTheProvider";
  topology.app.settings["ldap.bind_password"] = "secretAtTheProviderOfLdap";
  for (const auto& file : render_host_files(topology, secrets, topology.host("sg1"))) {
    for (const std::string& secret :
         {secrets.jwt_secret, secrets.secondary_jwt_secret, std::string("secretAtTheProvider")})
      EXPECT_FALSE(file.content.contains(secret)) << file.path;
  }
}

TEST_F(Sites, GetTheirEnvironmentsFromTheVotersAndNoEncryptionKey) {
  EXPECT_THAT(file_content("app1", "/etc/config-center/config.yaml"),
              HasSubstr(R"(observer_environments: "4=prod; 5=prod")"));
  topology.app.settings["security.previous_encryption_key"] = "previousKeyOfTheVoters";
  for (const auto& file : render_host_files(topology, secrets, topology.host("sg1")))
    EXPECT_FALSE(file.content.contains(secrets.encryption_key) || file.content.contains("previousKeyOfTheVoters"))
        << file.path;
}

TEST_F(Sites, HaveTheirGoldenFiles) {
  topology.app.settings["protocols.apollo_port"] = "8080";
  expect_golden("sites/config.yaml", file_content("sg1", "/etc/config-center/config.yaml"));
  expect_golden("sites/haproxy.cfg", file_content("sg1", "/etc/haproxy/haproxy.cfg"));
  expect_golden("sites/config-center.json", file_content("monitor1", "/etc/prometheus/targets/config-center.json"));
  expect_golden("sites/haproxy.json", file_content("monitor1", "/etc/prometheus/targets/haproxy.json"));
  EXPECT_THAT(file_content("lb1", "/etc/haproxy/haproxy.cfg"), Not(HasSubstr("sg1")));
}

TEST_F(Sites, GetNoSecretsOrAccessThatOnlyALeaderNeeds) {
  topology.database = DatabaseSpec{.primary = "monitor1"};
  topology.cache = CacheSpec{.primary = "monitor1"};
  topology.app.settings = {{"backup.storage.credentials", "keyOfTheBucket"}, {"notifications.mail.password", "ofMail"}};
  topology.security.tls.certificate_file = "main.pem";
  secrets.certificates.user_provided_by_path["main.pem"] = {.certificate_pem = "(main)\n",
                                                            .key_pem = "keyOfTheMainSite"};
  const auto all_text = [&](std::string_view host) {
    std::string text;
    for (const RenderedFile& file : render_host_files(topology, secrets, topology.host(host)))
      text += file.content;
    return text;
  };
  for (const std::string& secret :
       {secrets.database_password, secrets.cache_password, secrets.admin_password, std::string("keyOfTheBucket"),
        std::string("ofMail"), std::string("keyOfTheMainSite")}) {
    EXPECT_THAT(all_text("app1") + all_text("lb1"), HasSubstr(secret));
    EXPECT_THAT(all_text("sg1"), Not(HasSubstr(secret)));
  }
  EXPECT_THAT(file_content("monitor1", "/etc/postgresql/VERSION/main/pg_hba.conf"), Not(HasSubstr("sg1")));
}

TEST_F(Sites, NeedOnlyRaftAndScrapesThroughTheFirewall) {
  topology.database = DatabaseSpec{.primary = "monitor1"};
  topology.cache = CacheSpec{.primary = "monitor1"};
  std::size_t between_nodes = 0;
  for (const RequiredConnection& way : required_connections(topology)) {
    if (find_site_by_host(topology, way.source_host) == find_site_by_host(topology, way.target_host) ||
        way.source_host == "monitor1")
      continue;
    EXPECT_EQ(way.port, topology.app.raft_port) << way.source_host << " to " << way.target_host;
    ++between_nodes;
  }
  EXPECT_EQ(between_nodes, 2 * 3 * 2);
}

TEST_F(Sites, HaveCertificatesThatNameOnlyTheirNodeAndTheirSite) {
  const TempDirectory directory = TempDirectory::create().value();
  topology.security.tls.names = {"config.example.org"};
  const Certificates all = ensure_certificates(directory.path(), topology, {}, SystemClock().wall_time()).value();
  EXPECT_THAT(parse_certificate(all.raft_by_host.at("app2").certificate_pem)->alt_names, ElementsAre("2"));
  EXPECT_THAT(parse_certificate(all.raft_by_host.at("sg1").certificate_pem)->alt_names, ElementsAre("4"));
  EXPECT_FALSE(is_signed_by(all.by_host.at("sg1"), all.raft_ca_certificate));
  const std::vector<std::string> names = parse_certificate(all.by_host.at("sg1").certificate_pem)->alt_names;
  EXPECT_THAT(names, testing::IsSupersetOf({"config.sg.example.org", "10.1.0.10"}));
  EXPECT_THAT(names, Not(Contains("config.example.org")));
}

TEST_F(Sites, HaveObserversThatNeitherFoundTheClusterNorBecomeVoters) {
  NodeIdRegistry ids;
  ids.assign_ids(topology.app, topology);
  EXPECT_EQ(topology.app.initial_members.size(), 3u);
  const TempDirectory directory = TempDirectory::create().value();
  ASSERT_TRUE(ids.save(directory.path() / "nodes.json"));
  ids = NodeIdRegistry::load(directory.path() / "nodes.json").value();
  EXPECT_TRUE(ids.check_roles_unchanged(topology));

  std::swap(topology.app.hosts.back(), topology.sites.front().observers.back());
  EXPECT_THAT(ids.check_roles_unchanged(topology).error(), HasReason("observer_became_voter", {{"host", "sg2"}}));
}

TEST_F(Sites, AreDeployedAfterTheVotersOneObserverAfterTheOther) {
  const Stages all = stages();
  EXPECT_THAT(stage_names(all),
              ElementsAre("backup", "install", "package", "configure", "settings", "downgrade", "no longer", "app",
                          "app, one after the other", "load_balancer", "joining of singapore", "app of singapore",
                          "app of singapore, one after the other", "load_balancer of singapore", "exporters",
                          "alertmanager", "prometheus", "nodes no longer"));
  EXPECT_EQ(all.front().steps.size(), 3u) << "only the voters make backups";
  EXPECT_TRUE(std::ranges::find(all, "app of singapore, one after the other", &Stage::name)->is_serial);
}

TEST_F(Sites, ThatAreLeftOutHaveNoStepsAndNotTheLock) {
  std::ranges::reverse(topology.hosts);
  topology.sites.front().is_skipped_in_run = true;
  for (const Stage& stage : stages(7)) {
    for (const Step& step : stage.steps)
      EXPECT_FALSE(step.host.starts_with("sg") || to_english(step.name).contains("sg1")) << to_english(step.name);
  }
  EXPECT_EQ(select_lock_host(topology).name, "monitor1");
}

TEST_F(Sites, FollowARestoreThatWasNotUndone) {
  const auto restore = [](std::uint64_t number, std::initializer_list<StepResult::State> states) {
    DeploymentRecord record{.run_number = number};
    for (const StepResult::State state : states)
      record.step_results.push_back({.stage_name = std::string(kRestoreStageName), .state = state});
    return record;
  };
  using enum StepResult::State;
  EXPECT_EQ(last_restore_run_number({restore(1, {})}), 0u);
  EXPECT_EQ(last_restore_run_number({restore(2, {done}), restore(3, {done, undone}), restore(4, {})}), 2u);
  EXPECT_THAT(stage_names(stages(2)), Contains("data of singapore"));
}

}  // namespace
}  // namespace cc::deploy
