// Alert rules that a node evaluates itself, for installations without Prometheus: conditions on its metrics, in YAML.
//
//   interval: 15s                     # how often the rules are evaluated
//   repeat_interval: 4h               # interval of notifications while an alert is active
//   webhooks: [http://10.0.0.9:8080/alerts]
//   webhooks_file: /etc/config-center/webhooks   # alternative: one URL per line, since URLs often contain a token
//   rules:
//     - name: NoLeader
//       expr: config_center_raft_has_leader == 0
//       duration: 30s                 # how long the condition must be true; default: 0
//       labels: {severity: critical}
//       annotations: {summary: "Node {{ $labels.instance }} has no leader"}
//
// The list of rules alone is also valid. Each series for which the expression (alert_condition.h) is true is an alert.
// In annotations, {{ $labels.NAME }} and {{ $value }} are replaced.
#pragma once

#include <chrono>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "monitoring/alert_condition.h"

namespace cc::monitoring {

struct AlertRule {
  std::string name;
  AlertExpression condition;
  std::chrono::milliseconds pending_duration{0};
  LabelMap labels, annotations;
};

struct AlertingConfig {
  std::chrono::milliseconds evaluation_interval{15'000}, repeat_interval{std::chrono::hours(4)};
  std::vector<std::string> webhook_urls;
  std::string webhooks_file;  // Optional. The caller, not the parser, reads this file.
  std::vector<AlertRule> rules;
};
// Fails with invalid_argument, listing the location of every problem. With a `file_name`, this includes line numbers.
Result<AlertingConfig> parse_alert_rules(std::string_view yaml, std::string_view file_name = {});

}  // namespace cc::monitoring
