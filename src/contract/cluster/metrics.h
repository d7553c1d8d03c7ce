// Metrics of the nodes, for charts of the last hour.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "contract/cluster/nodes.h"
#include "contract/common.h"

namespace cc::contract {

struct MetricSeries {
  enum class Combined { sum, highest, lowest };
  std::string_view name;
  Combined combined;  // how the values of several nodes become one
};
inline constexpr std::array<MetricSeries, 9> kMetricSeries{{
    {"requests_per_second", MetricSeries::Combined::sum},
    {"errors_per_second", MetricSeries::Combined::sum},
    {"request_p99_ms", MetricSeries::Combined::highest},
    {"publishes_per_second", MetricSeries::Combined::highest},  // each node counts all publishes
    {"commit_p99_ms", MetricSeries::Combined::highest},
    {"watchers", MetricSeries::Combined::sum},
    {"memory_bytes", MetricSeries::Combined::highest},
    {"disk_used_bytes", MetricSeries::Combined::highest},
    {"disk_free_bytes", MetricSeries::Combined::lowest},
}};

struct MetricsRequest {
  static constexpr std::uint64_t kMaxMinutes = 60;
  std::uint64_t minutes = kMaxMinutes;
  std::optional<NodeId> node{};  // nullopt: all
};
Record describe(Of<MetricsRequest>);

struct MetricSamples {
  NodeId node_id;
  std::int64_t step_seconds = 0;
  Wall start{};
  Entries<std::vector<json::value>> series{};  // of kMetricSeries; numbers, or null if nothing was measured
  std::vector<NodeId> nodes{}, missing_nodes{};
};
Record describe(Of<MetricSamples>);

inline constexpr Operation<MetricsRequest, MetricSamples> kRecentMetrics{
    {.path = "/v1/metrics/recent",
     .id = "recentMetrics",
     .tag = "Node",
     .summary = "Read metrics of the nodes for charts of the last hour",
     .description = "For several nodes, requests, errors and watchers are sums. disk_free_bytes is the lowest value of "
                    "a node, and the other series have the highest.",
     .accepts = kConsistency,
     .successes = {{{200,
                     "For each series one sample every step_seconds, oldest first; null if nothing was measured"}}},
     .further_errors = {404}}};

}  // namespace cc::contract
