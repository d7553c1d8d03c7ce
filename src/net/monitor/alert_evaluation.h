// Evaluates alert rules: an alert is pending, then firing, and finally resolved. Uses no clock and no network: the
// caller passes the metrics and the time.
#pragma once

#include <chrono>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "net/monitor/alert_rules.h"

namespace cc::monitor {

struct Alert {
  LabelMap labels, annotations;
  Wall began;
  Wall ended{};  // zero while it fires
  bool firing = true;
};

// All alerts of one rule. They are sent together, for any number of series.
struct Notification {
  std::string rule;
  std::vector<Alert> alerts;
  bool firing() const;  // whether at least one alert fires
};
// The JSON format of Alertmanager's webhooks (version 4), so that the same receivers can be used. `source`: the node's
// address.
std::string to_json(const Notification& notification, const std::string& source);

class Alerts {
 public:
  // `own`: labels that identify the node and are added to every alert.
  Alerts(AlertRules rules, LabelMap own) : rules_(std::move(rules)), own_(std::move(own)) {}

  // Returns the notifications to send now: for rules with new or resolved alerts, and for rules whose last notification
  // is older than the repeat interval.
  std::vector<Notification> evaluate(const std::vector<Series>& page, Mono now, Wall time);
  const AlertRules& rules() const { return rules_; }

 private:
  struct State {
    Alert alert;
    Mono since;  // start of the condition
    bool fires = false;
  };
  struct Known {
    std::map<LabelMap, State> alerts;  // by the labels of the series
    Mono last_sent{};
  };
  Notification evaluate(const AlertRule& rule, Known& known, const std::vector<Series>& page, Mono now, Wall time);

  AlertRules rules_;
  LabelMap own_;
  std::map<std::string, Known> known_;  // by rule name
};

}  // namespace cc::monitor
