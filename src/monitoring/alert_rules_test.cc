#include "monitoring/alert_rules.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/test_errors.h"

namespace cc::monitoring {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;
using testing::SizeIs;

bool holds(std::string_view condition, const MetricSample& series) {
  return !parse_alert_expression(condition).value().evaluate({series}).empty();
}
std::string complaint(std::string_view condition) {
  const auto parsed = parse_alert_expression(condition);
  return parsed ? "none" : parsed.error().message;
}
std::string complaint_about_file(std::string_view yaml) {
  const auto parsed = parse_alert_rules(yaml, "alerts.yml");
  return parsed ? "none" : parsed.error().message;
}

TEST(Condition, ComparesAMetricWithANumber) {
  const MetricSample watchers{.name = "config_center_watchers", .value = 5};
  EXPECT_TRUE(holds("config_center_watchers == 5", watchers));
  EXPECT_TRUE(holds("config_center_watchers>4.5", watchers));
  EXPECT_TRUE(holds(" config_center_watchers >= 5 ", watchers));
  EXPECT_TRUE(holds("config_center_watchers <= 5e0", watchers));
  EXPECT_TRUE(holds("config_center_watchers != 6", watchers));
  EXPECT_FALSE(holds("config_center_watchers < 5", watchers));
  EXPECT_FALSE(holds("config_center_configs == 5", watchers));
}

TEST(Condition, SelectsSeriesByLabels) {
  const MetricSample failed{
      .name = "config_center_logins_total", .labels = {{"outcome", "unauthenticated"}}, .value = 100};
  EXPECT_TRUE(holds("config_center_logins_total > 50", failed));
  EXPECT_TRUE(holds(R"(config_center_logins_total{outcome="unauthenticated"} > 50)", failed));
  EXPECT_TRUE(holds(R"(config_center_logins_total{outcome != "done"} > 50)", failed));
  EXPECT_FALSE(holds(R"(config_center_logins_total{outcome="done"} > 50)", failed));
}

TEST(Condition, CombinesComparisonsAndCalculates) {
  const auto page = parse_exposition(R"(config_center_watchers 90
config_center_configs 100
config_center_raft_peer_lag{peer="2"} 2000
config_center_raft_peer_lag{peer="3"} 3000
config_center_raft_peer_reachable{peer="2"} 1
config_center_raft_peer_reachable{peer="3"} 0
)");
  using Values = std::vector<double>;
  const auto values = [&](std::string_view condition) {
    Values all;
    for (const MetricSample& series : parse_alert_expression(condition).value().evaluate(page))
      all.push_back(series.value);
    return all;
  };
  EXPECT_EQ(values("config_center_watchers / config_center_configs > 0.8"), Values{0.9});
  EXPECT_EQ(values("config_center_configs - 2 * 5 == config_center_watchers"), Values{90});
  EXPECT_EQ(values("(config_center_configs - 2) * 5 == config_center_watchers"), Values{});
  EXPECT_EQ(values("50 < config_center_watchers < 95"), Values{90});
  EXPECT_EQ(values("config_center_raft_peer_lag > 1000 and config_center_raft_peer_reachable == 1"), Values{2000});
  EXPECT_EQ(values("config_center_raft_peer_lag > 1000 unless config_center_raft_peer_reachable == 1"), Values{3000});
  EXPECT_EQ(values("config_center_raft_peer_lag > 1000 and config_center_watchers > 1"), (Values{2000, 3000}));
  EXPECT_EQ(values("config_center_watchers > 1 or config_center_configs > 1"), Values{90});
  EXPECT_EQ(values("config_center_configs > 1 or config_center_watchers > 1 and config_center_watchers < 1"),
            Values{100});
}

TEST(Condition, AcceptsBothSpellingsOfABucket) {
  const MetricSample bucket{
      .name = "config_center_commit_duration_seconds_bucket", .labels = {{"le", "1"}}, .value = 5};
  EXPECT_TRUE(holds(R"(config_center_commit_duration_seconds_bucket{le="1.0"} > 1)", bucket));
  EXPECT_FALSE(holds(R"(config_center_commit_duration_seconds_bucket{le="10"} > 1)", bucket));
}

TEST(Condition, RejectsUnknownMetrics) {
  EXPECT_THAT(complaint("config_center_watcher > 1"), HasReason("did_you_mean", {{"name", "config_center_watchers"}}));
  EXPECT_THAT(complaint(R"(config_center_logins_total{user="x"} > 1)"),
              HasReason("metric_label_unknown", {{"label", "user"}, {"labels", "outcome"}}));
  EXPECT_EQ(complaint(R"(config_center_http_request_duration_seconds_bucket{le="0.1"} > 1)"), "none");
  EXPECT_THAT(complaint("config_center_watchers_count > 1"), HasReason("metric_unknown"));
}

TEST(Condition, ReportsErrors) {
  EXPECT_THAT(complaint(""), HasReason("alert_expression_no_operand"));
  EXPECT_THAT(complaint("config_center_watchers"), HasReason("alert_expression_no_comparison"));
  EXPECT_THAT(complaint("config_center_watchers > 1 or config_center_configs"),
              HasReason("alert_expression_no_comparison"));
  EXPECT_THAT(complaint("2 > 1"), HasReason("alert_expression_no_comparison"));
  EXPECT_THAT(complaint("config_center_watchers > many"), HasReason("metric_unknown", {{"metric", "many"}}));
  EXPECT_THAT(complaint("config_center_watchers > 1 for"), HasReason("alert_expression_operator"));
  EXPECT_THAT(complaint("(config_center_watchers > 1"), HasReason("alert_expression_open_parenthesis"));
  EXPECT_THAT(complaint("rate(config_center_reads_total[5m]) > 1"), HasReason("alert_expression_function"));
  EXPECT_THAT(complaint(std::string(5000, '(')), HasReason("alert_expression_too_long", {{"limit", 1000}}));
  EXPECT_THAT(complaint("config_center_logins_total{outcome=done} > 1"), HasReason("alert_expression_label_value"));
  EXPECT_THAT(complaint("config_center_logins_total{outcome~\"d\"} > 1"), HasSubstr("= or !="));
}

TEST(AlertRules, AreParsedFromYaml) {
  const AlertingConfig all = parse_alert_rules(R"(
interval: 1s
webhooks: [http://10.0.0.9/alerts]
rules:
  - name: NoLeader
    expr: config_center_raft_has_leader == 0
    duration: 30s
    labels: {severity: critical}
    annotations: {summary: "no leader"}
)")
                                 .value();
  EXPECT_EQ(all.evaluation_interval, 1s);
  EXPECT_EQ(all.repeat_interval, 4h);
  ASSERT_THAT(all.rules, SizeIs(1));
  EXPECT_EQ(all.rules.front().pending_duration, 30s);
  EXPECT_EQ(all.rules.front().labels.at("severity"), "critical");
}

TEST(AlertRules, CanBeAList) {
  EXPECT_THAT(parse_alert_rules("[{name: A, expr: config_center_stale == 1}]").value().rules, SizeIs(1));
}

TEST(AlertRules, ReportTheLineOfAnError) {
  EXPECT_THAT(complaint_about_file("webhooks: {a: b}\nrules: []"),
              HasReason("field_not_list_of_values", {{"context", "webhooks"}}));
  EXPECT_THAT(complaint_about_file("webhooks: [10.0.0.9]\nrules: []"),
              HasReason("alert_webhook_not_a_url", {{"context", "line 1: webhooks"}}));
  EXPECT_THAT(complaint_about_file("webhooks: [http://a]\nrules:\n  - name: A\n    expr: nothing > 1\n"),
              HasReason("metric_unknown", {{"context", "line 4: rules.1.expr"}, {"metric", "nothing"}}));
  EXPECT_THAT(complaint_about_file("webhooks: [http://a]\nruels: []"),
              HasReason("field_misspelled_key", {{"near", "rules"}}));
  EXPECT_THAT(complaint_about_file("webhooks: [http://a]\nrules:\n  - {name: A, expr: up}"), HasSubstr("line 3"));
  EXPECT_THAT(complaint_about_file("interval: 5\nwebhooks: [http://a]\nrules: []"), HasSubstr("line 1: interval"));
  EXPECT_THAT(complaint_about_file("{"), HasReason("yaml_file_malformed"));
}

TEST(AlertRules, InASettingReportOnlyThePlaceOfAnError) {
  EXPECT_THAT(parse_alert_rules("[{name: A, expr: nothing > 1}]").error().message,
              testing::AllOf(testing::StartsWith("rules.1.expr: "), HasReason("metric_unknown")));
}

TEST(MetricsPage, IsParsedIntoSeries) {
  const auto all = parse_exposition(
      "# HELP a_total what\n# TYPE a_total counter\na_total{x=\"1\",y=\"say \\\"a\\\\\"} 5\nb 1.5e3\n\nc{} "
      "+Inf\nnonsense\n");
  ASSERT_THAT(all, SizeIs(3));
  EXPECT_EQ(all[0].name, "a_total");
  EXPECT_EQ(all[0].labels.at("y"), "say \"a\\");
  EXPECT_EQ(all[0].value, 5);
  EXPECT_EQ(all[1].value, 1500);
}

}  // namespace
}  // namespace cc::monitoring
