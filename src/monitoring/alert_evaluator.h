// Evaluates alert rules: an alert is pending, then firing, and finally resolved. Uses no clock and no network: the
// caller passes the metrics and the time.
#pragma once

#include <chrono>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "monitoring/alert_rules.h"

namespace cc::monitoring {

struct Alert {
  LabelMap labels, annotations;
  Timestamp starts_at;
  Timestamp ends_at{};  // zero while it fires
  bool firing = true;
};

// All alerts of one rule. They are sent together, for any number of series.
struct AlertNotification {
  std::string rule_name;
  std::vector<Alert> alerts;
  bool is_firing() const;  // whether at least one alert fires
};
// The JSON format of Alertmanager's webhooks (version 4), so that the same receivers can be used. `generator_url`: the
// node's address.
std::string to_json(const AlertNotification& notification, const std::string& generator_url);

class AlertEvaluator {
 public:
  // `node_labels`: labels that identify the node and are added to every alert.
  AlertEvaluator(AlertRules rules, LabelMap node_labels)
      : rules_(std::move(rules)), node_labels_(std::move(node_labels)) {}

  // Returns the notifications to send now: for rules with new or resolved alerts, and for rules whose last notification
  // is older than the repeat interval.
  std::vector<AlertNotification> evaluate(const std::vector<MetricSample>& samples, SteadyTime now,
                                          Timestamp wall_time);
  const AlertRules& rules() const { return rules_; }

 private:
  struct AlertState {
    Alert alert;
    SteadyTime active_since;  // start of the condition
    bool firing = false;
  };
  struct RuleState {
    std::map<LabelMap, AlertState> alerts;  // by the labels of the series
    SteadyTime last_sent_at{};
  };
  AlertNotification evaluate(const AlertRule& rule, RuleState& rule_state, const std::vector<MetricSample>& samples,
                             SteadyTime now, Timestamp wall_time);

  AlertRules rules_;
  LabelMap node_labels_;
  std::map<std::string, RuleState> rule_states_;  // by rule name
};

}  // namespace cc::monitoring
