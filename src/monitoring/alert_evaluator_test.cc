#include "monitoring/alert_evaluator.h"

#include <boost/json.hpp>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace cc::monitoring {
namespace {

using namespace std::chrono_literals;
using testing::IsEmpty;
using testing::SizeIs;

class AlertsTest : public testing::Test {
 protected:
  std::vector<AlertNotification> look(double without_leader, std::chrono::seconds later = 1s) {
    clock_.advance(later);
    return alerts_.evaluate({{.name = "config_center_raft_has_leader", .value = without_leader}}, clock_.now(),
                            clock_.wall_time());
  }
  std::vector<AlertNotification> look_at_peers(std::vector<std::pair<std::string, double>> reachable) {
    clock_.advance(1s);
    std::vector<MetricSample> page;
    for (const auto& [peer, value] : reachable)
      page.push_back({.name = "config_center_raft_peer_reachable", .labels = {{"peer", peer}}, .value = value});
    return alerts_.evaluate(page, clock_.now(), clock_.wall_time());
  }

  ManualClock clock_;
  AlertEvaluator alerts_{parse_alert_rules(R"yaml(
repeat_interval: 1h
webhooks: [http://127.0.0.1:1]
rules:
  - name: NoLeader
    expr: config_center_raft_has_leader == 0
    duration: 10s
    labels: {severity: critical}
    annotations: {summary: "{{ $labels.instance }} knows no leader ({{ $value }}, {{.Other}})"}
  - name: PeerGone
    expr: config_center_raft_peer_reachable == 0
)yaml")
                             .value(),
                         {{"instance", "node1"}}};
};

TEST_F(AlertsTest, FireOnceAfterTheirDuration) {
  EXPECT_THAT(look(0), IsEmpty());
  EXPECT_THAT(look(0, 9s), IsEmpty());
  const auto notifications = look(0);
  ASSERT_THAT(notifications, SizeIs(1));
  EXPECT_TRUE(notifications.front().is_firing());
  const Alert& alert = notifications.front().alerts.front();
  EXPECT_EQ(alert.labels, (LabelMap{{"alertname", "NoLeader"}, {"severity", "critical"}, {"instance", "node1"}}));
  EXPECT_EQ(alert.annotations.at("summary"), "node1 knows no leader (0, {{.Other}})");
  EXPECT_THAT(look(0), IsEmpty());
}

TEST_F(AlertsTest, DoNotFireIfTheyEndBeforeTheirDuration) {
  look(0);
  EXPECT_THAT(look(1, 20s), IsEmpty());
  EXPECT_THAT(look(0), IsEmpty()) << "it counts anew";
}

TEST_F(AlertsTest, ReportTheirEnd) {
  look(0);
  look(0, 10s);
  const auto notifications = look(1);
  ASSERT_THAT(notifications, SizeIs(1));
  EXPECT_FALSE(notifications.front().is_firing());
  EXPECT_GT(notifications.front().alerts.front().ends_at, notifications.front().alerts.front().starts_at);
  EXPECT_THAT(look(1), IsEmpty());
}

TEST_F(AlertsTest, AreRepeated) {
  look(0);
  look(0, 10s);
  EXPECT_THAT(look(0, 59min), IsEmpty());
  EXPECT_THAT(look(0, 1min), SizeIs(1));
  EXPECT_THAT(look(0, 1min), IsEmpty());
}

TEST_F(AlertsTest, AreGroupedByRule) {
  const auto notifications = look_at_peers({{"2", 0}, {"3", 0}, {"4", 1}});
  ASSERT_THAT(notifications, SizeIs(1));
  EXPECT_THAT(notifications.front().alerts, SizeIs(2));
  // One of two alerts is resolved. Both are in the notification, as in Alertmanager.
  const auto then = look_at_peers({{"2", 1}, {"3", 0}});
  ASSERT_THAT(then, SizeIs(1));
  EXPECT_THAT(then.front().alerts, SizeIs(2));
  EXPECT_TRUE(then.front().is_firing());
}

TEST_F(AlertsTest, EndWhenTheirSeriesDisappears) {
  look_at_peers({{"2", 0}});
  EXPECT_FALSE(look_at_peers({}).at(0).is_firing());
}

TEST_F(AlertsTest, UseTheFormatOfAlertmanager) {
  const auto notifications = look_at_peers({{"2", 0}, {"3", 0}});
  const auto json = boost::json::parse(to_json(notifications.at(0), "http://10.0.0.1:8848")).as_object();
  for (const char* member : {"version", "groupKey", "truncatedAlerts", "status", "receiver", "groupLabels",
                             "commonLabels", "commonAnnotations", "externalURL", "alerts"})
    EXPECT_TRUE(json.contains(member)) << member;
  EXPECT_EQ(json.at("status"), "firing");
  EXPECT_EQ(json.at("groupLabels").at("alertname"), "PeerGone");
  EXPECT_EQ(json.at("commonLabels"), (boost::json::value{{"alertname", "PeerGone"}, {"instance", "node1"}}));
  const auto& alert = json.at("alerts").at(0).as_object();
  EXPECT_EQ(alert.at("labels").at("peer"), "2");
  EXPECT_EQ(alert.at("endsAt"), "0001-01-01T00:00:00Z");
  EXPECT_NE(alert.at("fingerprint"), json.at("alerts").at(1).at("fingerprint"));
}

}  // namespace
}  // namespace cc::monitoring
