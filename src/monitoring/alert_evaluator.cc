#include "monitoring/alert_evaluator.h"

#include <algorithm>
#include <set>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/text/text.h"

namespace cc::monitoring {
namespace {

// Replaces {{ $labels.host }} and {{ $value }}. Other text in braces is unchanged.
std::string expand_template(std::string_view text, const LabelMap& labels, double value) {
  std::string out;
  while (true) {
    const std::size_t begin = text.find("{{"), end = text.find("}}", begin);
    if (begin == std::string_view::npos || end == std::string_view::npos) return out.append(text);
    out += text.substr(0, begin);
    const std::string_view variable = trim(text.substr(begin + 2, end - begin - 2));
    constexpr std::string_view kLabel = "$labels.";
    if (variable == "$value") {
      out += fmt::format("{}", value);
    } else if (variable.starts_with(kLabel)) {
      const auto found = labels.find(std::string(variable.substr(kLabel.size())));
      if (found != labels.end()) out += found->second;
    } else {
      out += text.substr(begin, end + 2 - begin);
    }
    text = text.substr(end + 2);
  }
}

boost::json::object to_object(const LabelMap& map) {
  boost::json::object object;
  for (const auto& [name, value] : map)
    object[name] = value;
  return object;
}

// The labels or annotations that all alerts share.
LabelMap common_labels(const std::vector<Alert>& alerts, LabelMap Alert::* member) {
  LabelMap common = alerts.front().*member;
  for (const Alert& alert : alerts) {
    std::erase_if(common, [&](const auto& label) {
      const auto found = (alert.*member).find(label.first);
      return found == (alert.*member).end() || found->second != label.second;
    });
  }
  return common;
}

constexpr std::string_view alert_status(bool firing) {
  return firing ? "firing" : "resolved";
}

}  // namespace

bool AlertNotification::is_firing() const {
  return std::ranges::any_of(alerts, &Alert::firing);
}

std::string to_json(const AlertNotification& notification, const std::string& generator_url) {
  boost::json::array alerts;
  for (const Alert& alert : notification.alerts) {
    alerts.push_back(
        {{"status", alert_status(alert.firing)},
         {"labels", to_object(alert.labels)},
         {"annotations", to_object(alert.annotations)},
         {"startsAt", format_timestamp(alert.starts_at)},
         {"endsAt", alert.firing ? "0001-01-01T00:00:00Z" : format_timestamp(alert.ends_at)},  // Go's zero time.
         {"generatorURL", generator_url},
         {"fingerprint", sha256_hex(boost::json::serialize(to_object(alert.labels))).substr(0, 16)}});
  }
  return boost::json::serialize(
      boost::json::object{{"version", "4"},
                          {"groupKey", fmt::format("{{}}:{{alertname=\"{}\"}}", notification.rule_name)},
                          {"truncatedAlerts", 0},
                          {"status", alert_status(notification.is_firing())},
                          {"receiver", "config-center"},
                          {"groupLabels", {{"alertname", notification.rule_name}}},
                          {"commonLabels", to_object(common_labels(notification.alerts, &Alert::labels))},
                          {"commonAnnotations", to_object(common_labels(notification.alerts, &Alert::annotations))},
                          {"externalURL", generator_url},
                          {"alerts", std::move(alerts)}});
}

std::vector<AlertNotification> AlertEvaluator::evaluate(const std::vector<MetricSample>& samples, SteadyTime now,
                                                        Timestamp wall_time) {
  std::vector<AlertNotification> notifications;
  for (const AlertRule& rule : config_.rules) {
    AlertNotification notification = evaluate(rule, rule_states_[rule.name], samples, now, wall_time);
    if (!notification.alerts.empty()) notifications.push_back(std::move(notification));
  }
  return notifications;
}

AlertNotification AlertEvaluator::evaluate(const AlertRule& rule, RuleState& rule_state,
                                           const std::vector<MetricSample>& samples, SteadyTime now,
                                           Timestamp wall_time) {
  AlertNotification notification{.rule_name = rule.name};
  bool changed = false;
  std::set<LabelMap> active;
  for (const MetricSample& series : rule.condition.evaluate(samples)) {
    active.insert(series.labels);
    AlertState& state =
        rule_state.alerts.try_emplace(series.labels, AlertState{.alert = {.starts_at = wall_time}, .active_since = now})
            .first->second;
    Alert& alert = state.alert;
    alert.labels = {{"alertname", rule.name}};
    for (const LabelMap& label_set : {rule.labels, series.labels, node_labels_})
      alert.labels.insert(label_set.begin(), label_set.end());
    for (const auto& [name, text] : rule.annotations)
      alert.annotations[name] = expand_template(text, alert.labels, series.value);
    if (!state.firing && now - state.active_since >= rule.pending_duration) {
      state.firing = changed = true;
      alert.starts_at = wall_time;
    }
    if (state.firing) notification.alerts.push_back(alert);
  }
  for (auto it = rule_state.alerts.begin(); it != rule_state.alerts.end();) {
    auto& [labels, state] = *it;
    if (active.contains(labels)) {
      ++it;
      continue;
    }
    if (state.firing) {
      changed = true;
      state.alert.firing = false;
      state.alert.ends_at = wall_time;
      notification.alerts.push_back(std::move(state.alert));
    }
    it = rule_state.alerts.erase(it);
  }
  if (!changed && now - rule_state.last_sent_at < config_.repeat_interval) notification.alerts.clear();
  if (!notification.alerts.empty()) rule_state.last_sent_at = now;
  return notification;
}

}  // namespace cc::monitoring
