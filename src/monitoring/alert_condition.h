// The condition of an alert rule that a node evaluates itself: a part of PromQL, for the current values of one node.
//
//   config_center_raft_has_leader == 0
//   config_center_http_connections / config_center_http_connections_max > 0.8
//   config_center_raft_peer_lag{peer!="3"} > 1000 and config_center_raft_peer_reachable == 1
//
// Operators, from the strongest: * /, then + -, then == != < <= > >=, then `and` and `unless`, then `or`. Parentheses
// group. An operator combines series that have the same labels. A number, or a series without labels, is combined with
// every series of the other side; `or` is the exception, it adds the series whose labels its left side lacks.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace cc::monitoring {

using LabelMap = std::map<std::string, std::string>;

// One series of a metrics page.
struct MetricSample {
  std::string name;
  LabelMap labels;
  double value = 0;
};
std::vector<MetricSample> parse_exposition(std::string_view text);

struct AlertCondition {
  struct LabelMatcher {
    std::string label, value;
    bool must_equal = true;
  };
  // One of: an operator with two operands, a metric with its matchers, a number.
  std::string op;
  std::vector<AlertCondition> operands;
  std::string metric_name;
  std::vector<LabelMatcher> matchers;
  double constant = 0;

  // The series for which the condition is true, each with the value of its first comparison.
  std::vector<MetricSample> evaluate(const std::vector<MetricSample>& samples) const;
};
// Returns invalid_argument if the syntax is wrong, or if no node exports a metric with these labels.
Result<AlertCondition> parse_alert_condition(std::string_view text);

}  // namespace cc::monitoring
