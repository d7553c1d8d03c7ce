#include "operations/deploy/files/monitoring.h"

#include <filesystem>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/test_source_path.h"
#include "operations/deploy/test_util.h"

namespace cc::deploy {
namespace {

using testing::HasSubstr;
using testing::Not;

constexpr std::string_view kPrometheus = "/etc/prometheus/prometheus.yml",
                           kAlertmanager = "/etc/prometheus/alertmanager.yml",
                           kDataSources = "/etc/grafana/provisioning/datasources/config-center.yml";

Topology with_grafana() {
  Topology topology = make_full_topology();
  topology.grafana = GrafanaSpec{.host = "monitor1"};
  return topology;
}

RenderedFiles monitoring_files_on(const Topology& topology, std::string_view host) {
  return render_monitoring_files(topology, make_test_secrets(), topology.host(host));
}
std::string monitoring_content_on(const Topology& topology, std::string_view host, std::string_view path) {
  return get_file(monitoring_files_on(topology, host), path).content;
}

// Without the text of the runbooks, which has its own tests.
void expect_golden_monitoring(const Topology& topology, std::string_view host) {
  RenderedFiles files = monitoring_files_on(topology, host);
  std::erase_if(files, [](const RenderedFile& file) { return file.path == kRunbooksPath; });
  expect_golden("monitoring", topology.host(host), files);
}

TEST(MonitoringFiles, MatchTheGoldenFiles) {
  const Topology topology = with_grafana();
  for (const char* host : {"app1", "db1", "cache1", "monitor1"})
    expect_golden_monitoring(topology, host);
}

// The second installation uses all monitoring settings of the topology. Another test validates its files with promtool
// and amtool.
TEST(MonitoringFiles, MatchTheGoldenFilesWithAdditionsOfTheTopology) {
  Topology topology = with_grafana();
  topology.hosts.push_back({.name = "monitor2", .address = "10.0.0.52"});
  topology.prometheus->host = topology.alertmanager->host = topology.grafana->host = "monitor2";
  MonitoringSpec& monitoring = topology.monitoring;
  monitoring.targets = {
      {.job = "shop", .path = "/prometheus", .targets = {"10.0.0.71:9000"}, .labels = {{"team", "shop"}}}};
  monitoring.rules = {{.name = "ShopSlow",
                       .expr = "histogram_quantile(0.99, sum by (le) (rate(shop_request_seconds_bucket[5m]))) > 1",
                       .duration = "10m",
                       .labels = {{"severity", "warning"}},
                       .annotations = {{"summary", "The \"shop\" is slow: {{ $value }}"}}}};
  using Type = MonitoringSpec::Receiver::Type;
  monitoring.receivers = {
      {.name = "operators",
       .type = Type::email,
       .config = {{"to", "operators@example.org"},
                  {"from", "alerts@example.org"},
                  {"smarthost", "smtp.example.org:587"},
                  {"auth_username", "alerts"},
                  {"auth_password_file", "/etc/prometheus/smtp_password"}}},
      {.name = "chat",
       .type = Type::slack,
       .config = {{"api_url_file", "/etc/prometheus/slack_url"}, {"channel", "#operators"}}},
      {.name = "on-call", .type = Type::pagerduty, .config = {{"routing_key_file", "/etc/prometheus/pagerduty_key"}}},
      {.name = "watchdog",
       .type = Type::webhook,
       .config = {{"url", "https://watcher.example.org/alive"}, {"http_config.follow_redirects", "false"}}}};
  monitoring.routes = {{.receiver = "on-call",
                        .matchers = {"severity=\"critical\"", "job=~\"config-center|postgres\""},
                        .repeat_interval = "1h",
                        .routes = {{.receiver = "chat", .group_by = {"host"}, .matchers = {"host=\"app1\""}}}}};
  monitoring.dashboards = {
      monitoring::parse_dashboard("name: The shop\npanels: [{title: Requests, type: graph, query: up}]", "shop.yml")
          .value()};
  expect_golden_monitoring(topology, "monitor2");
}

TEST(MonitoringFiles, ScrapeAllComponents) {
  const std::string jobs = monitoring_content_on(with_grafana(), "monitor1", kPrometheus);
  for (const char* job :
       {"config-center", "haproxy", "node", "postgres", "redis", "sentinel", "prometheus", "alertmanager", "grafana"}) {
    EXPECT_THAT(jobs, HasSubstr(std::string("\n  - job_name: ") + job + "\n"));
    EXPECT_TRUE(
        has_file(monitoring_files_on(with_grafana(), "monitor1"), std::string(kPrometheusTargetsDir) + job + ".json"))
        << job;
  }
}

TEST(MonitoringFiles, ScrapeSentinelsThroughAnExporter) {
  const auto targets =
      monitoring_content_on(with_grafana(), "monitor1", std::string(kPrometheusTargetsDir) + "sentinel.json");
  // An exporter runs on the same host if the component has one there, else on another host.
  EXPECT_THAT(targets, HasSubstr(R"({"targets":["10.0.0.42:9121"],"labels":{"host":"cache2",)"
                                 R"("instance":"10.0.0.42:26379","__param_target":"rediss://10.0.0.42:26379"}})"));
  EXPECT_THAT(targets, HasSubstr(R"({"targets":["10.0.0.41:9121"],"labels":{"host":"monitor1",)"
                                 R"("instance":"10.0.0.51:26379","__param_target":"rediss://10.0.0.51:26379"}})"));
}

TEST(MonitoringFiles, IncludeEveryDashboard) {
  const RenderedFiles files = monitoring_files_on(with_grafana(), "monitor1");
  for (const auto& entry : std::filesystem::directory_iterator(source_path("monitoring/dashboards")))
    EXPECT_TRUE(has_file(files, fmt::format("{}/{}.json", kGrafanaDashboardsDir, entry.path().stem().string())))
        << entry;
}

TEST(MonitoringFiles, ScrapeOnlyInstalledComponents) {
  Topology topology = make_full_topology();
  topology.database.reset();
  topology.cache.reset();
  topology.load_balancer.reset();
  topology.alertmanager.reset();
  EXPECT_THAT(monitoring_content_on(topology, "monitor1", kPrometheus), Not(HasSubstr("postgres")));
  EXPECT_THAT(monitoring_content_on(topology, "monitor1", kPrometheus), Not(HasSubstr("redis")));
  EXPECT_THAT(monitoring_content_on(topology, "monitor1", kPrometheus), Not(HasSubstr("haproxy")));
  EXPECT_THAT(monitoring_content_on(topology, "monitor1", kPrometheus), Not(HasSubstr("alert")));
  EXPECT_FALSE(has_file(monitoring_files_on(topology, "monitor1"), kAlertmanager));
  topology.exporters.reset();
  EXPECT_THAT(monitoring_content_on(topology, "monitor1", kPrometheus), Not(HasSubstr("job_name: node")));
  EXPECT_TRUE(monitoring_files_on(topology, "db1").empty());
}

TEST(MonitoringFiles, KeepPrometheusYmlWhenHostsAreAddedOrRemoved) {
  Topology topology = make_full_topology();
  const std::string before = monitoring_content_on(topology, "monitor1", kPrometheus);
  topology.hosts.push_back({.name = "app4", .address = "fd00::24"});
  topology.app.hosts.push_back("app4");
  EXPECT_EQ(monitoring_content_on(topology, "monitor1", kPrometheus), before);
  EXPECT_THAT(monitoring_content_on(topology, "monitor1", std::string(kPrometheusTargetsDir) + "config-center.json"),
              HasSubstr(R"(,
  {"targets":["[fd00::24]:8849"],"labels":{"host":"app4"}}
])"));
}

TEST(MonitoringFiles, ScrapeNodesAtTheConfiguredPath) {
  Topology topology = make_full_topology();
  topology.app.settings["monitoring.metrics_path"] = "/internal/metrics";
  EXPECT_THAT(monitoring_content_on(topology, "monitor1", kPrometheus),
              HasSubstr("job_name: config-center\n    metrics_path: '/internal/metrics'\n"));
}

TEST(MonitoringFiles, LinkAlertsToRunbooksOnTheNodesAndOnPrometheus) {
  Topology topology = make_full_topology();
  const auto rules = [&] {
    return monitoring_content_on(topology, "monitor1", "/etc/prometheus/rules/hosts.rules.yml");
  };
  EXPECT_THAT(rules(), HasSubstr("runbook_url: \"https://10.0.0.10:443/docs/runbooks.html#hostdown\"\n"));
  EXPECT_THAT(rules(), HasSubstr("runbook_copy_url: \"https://10.0.0.51:9090/user/runbooks.html#hostdown\"\n"));
  topology.load_balancer.reset();
  EXPECT_THAT(rules(), HasSubstr("https://10.0.0.21:8848/docs/runbooks.html#hostdown"));
  topology.security.tls.names = {"*.example.org", "config.example.org"};
  EXPECT_THAT(rules(), HasSubstr("https://config.example.org:8848/docs/runbooks.html#hostdown"));
}

TEST(MonitoringFiles, ExpectBackupsByTheSlowestSchedule) {
  Topology topology = make_full_topology();
  const auto rules = [&] {
    return monitoring_content_on(topology, "monitor1", "/etc/prometheus/rules/backups.rules.yml");
  };
  EXPECT_THAT(rules(), HasSubstr("expr: vector(86400)\n"));
  topology.app.settings["backup.schedule.cron"] = "@hourly";
  EXPECT_THAT(rules(), HasSubstr("expr: vector(3600)\n"));
  topology.app.host_settings["app2"]["backup.schedule.cron"] = "0 3 * * sun";
  EXPECT_THAT(rules(), HasSubstr("expr: vector(604800)\n"));
}

TEST(MonitoringFiles, KeepFilesOfTheOperator) {
  const RenderedFiles files = monitoring_files_on(make_full_topology(), "monitor1");
  EXPECT_TRUE(get_file(files, kAlertmanager).create_only);
  for (const RenderedFile& file : files) {
    if (file.path.starts_with(kPrometheusUserConfigDir)) {
      EXPECT_TRUE(file.create_only) << file.path;
    }
  }
  EXPECT_THAT(get_file(files, kPrometheus).content, HasSubstr("\n  - /etc/prometheus/custom.d/*.rules.yml\n"));
}

TEST(MonitoringFiles, HidePasswordsFromOtherUsers) {
  const Topology topology = with_grafana();
  for (const Host& host : topology.hosts) {
    for (const RenderedFile& file : monitoring_files_on(topology, host.name)) {
      bool secret = file.content.contains("$2b$");  // a password hash
      for (const std::string& entry : {make_test_secrets().cache_password, make_test_secrets().grafana_admin_password,
                                       make_test_secrets().monitoring_password, std::string("keyOfTests")})
        secret |= file.content.contains(entry);
      EXPECT_EQ(file.is_secret, secret) << file.path;
      EXPECT_EQ(file.is_secret && (file.mode & 0037) != 0, false) << file.path;
    }
  }
}

TEST(MonitoringFiles, ListenOnTheAddressOfTheHost) {
  Topology topology = make_full_topology();
  EXPECT_THAT(monitoring_content_on(topology, "app1", "/etc/default/prometheus-node-exporter"),
              HasSubstr("--web.listen-address=10.0.0.21:9100"));
  for (Host& host : topology.hosts)
    host.address = host.name + ".example.org";
  EXPECT_THAT(monitoring_content_on(topology, "app1", "/etc/default/prometheus-node-exporter"),
              HasSubstr("--web.listen-address=:9100"));
}

TEST(MonitoringFiles, ConfigureGrafanaForTheInstalledComponents) {
  Topology topology = with_grafana();
  EXPECT_THAT(monitoring_content_on(topology, "monitor1", kDataSources), HasSubstr("url: https://10.0.0.51:9090\n"));
  EXPECT_THAT(monitoring_content_on(topology, "monitor1", kDataSources), HasSubstr("url: https://10.0.0.51:9093\n"));
  topology.prometheus.reset();
  topology.alertmanager.reset();
  EXPECT_FALSE(has_file(monitoring_files_on(topology, "monitor1"), kDataSources));
}

}  // namespace
}  // namespace cc::deploy
