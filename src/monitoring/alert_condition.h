// The subset of PromQL in which a node's own alert rules are written. It sees only that node's current metric values.
//
//   config_center_raft_has_leader == 0
//   config_center_http_connections / config_center_http_connections_max > 0.8
//   config_center_raft_peer_lag{peer!="3"} > 1000 and config_center_raft_peer_reachable == 1
//
// From highest to lowest precedence, the operators are * /, then + -, then == != < <= > >=, then `and` and `unless`,
// then `or`. Parentheses group. An operator pairs series with identical labels, and pairs a number or an unlabeled
// series with every series on the other side. The exception is `or`, which adds the right-hand series whose labels are
// missing on the left.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace cc::monitoring {

using LabelMap = std::map<std::string, std::string>;

// The current value of one time series.
struct MetricSample {
  std::string name;
  LabelMap labels;
  double value = 0;
};
// Parses the Prometheus text format, skipping comments and malformed lines.
std::vector<MetricSample> parse_exposition(std::string_view text);

// A node of the expression tree. It is a binary operator if `op` is set, a selector if `metric_name` is set, and
// otherwise a constant.
struct AlertExpression {
  struct LabelMatcher {
    std::string label, value;
    bool must_equal = true;
  };
  std::string op;
  std::vector<AlertExpression> operands;
  std::string metric_name;
  std::vector<LabelMatcher> matchers;
  double constant = 0;

  // Returns the series for which the condition holds, each with the value tested by its first comparison.
  std::vector<MetricSample> evaluate(const std::vector<MetricSample>& samples) const;
};
// Fails with invalid_argument on a syntax error, or if a metric or label is not in the metric catalog.
Result<AlertExpression> parse_alert_expression(std::string_view text);

}  // namespace cc::monitoring
