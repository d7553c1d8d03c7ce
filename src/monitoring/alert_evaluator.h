// Tracks alerts as they go from pending to firing to resolved. The caller supplies the metrics and the time, and sends
// the notifications. Not thread-safe.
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
  Timestamp ends_at{};  // Zero while the alert is firing.
  bool firing = true;
};

// The alerts of one rule, which are sent as a single message.
struct AlertNotification {
  std::string rule_name;
  std::vector<Alert> alerts;
  bool is_firing() const;  // Returns true if any of the alerts is firing.
};
// Encodes an Alertmanager webhook payload (version 4), so that existing receivers work. `generator_url` is this node's
// URL.
std::string to_json(const AlertNotification& notification, const std::string& generator_url);

class AlertEvaluator {
 public:
  // `node_labels` identify this node, and are added to every alert.
  AlertEvaluator(AlertingConfig config, LabelMap node_labels)
      : config_(std::move(config)), node_labels_(std::move(node_labels)) {}

  // Returns the notifications to send now: for rules with new or resolved alerts, and for rules whose last notification
  // is older than the repeat interval.
  std::vector<AlertNotification> evaluate(const std::vector<MetricSample>& samples, SteadyTime now,
                                          Timestamp wall_time);
  const AlertingConfig& config() const { return config_; }

 private:
  struct AlertState {
    Alert alert;
    SteadyTime active_since;  // When the condition became true.
    bool firing = false;
  };
  struct RuleState {
    std::map<LabelMap, AlertState> alerts;  // Keyed by the labels of the series.
    SteadyTime last_sent_at{};
  };
  AlertNotification evaluate(const AlertRule& rule, RuleState& rule_state, const std::vector<MetricSample>& samples,
                             SteadyTime now, Timestamp wall_time);

  AlertingConfig config_;
  LabelMap node_labels_;
  std::map<std::string, RuleState> rule_states_;  // Keyed by rule name.
};

}  // namespace cc::monitoring
