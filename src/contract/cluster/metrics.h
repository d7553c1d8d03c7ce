// Metrics of the nodes, for charts of the last hour.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "contract/cluster/nodes.h"
#include "contract/common.h"

namespace cc::contract {

struct MetricSeries {
  enum class Aggregation { sum, max, min };
  std::string_view name;
  Aggregation aggregation;  // how the values of several nodes become one
};
inline constexpr std::array<MetricSeries, 9> kMetricSeries{{
    {"requests_per_second", MetricSeries::Aggregation::sum},
    {"errors_per_second", MetricSeries::Aggregation::sum},
    {"request_p99_ms", MetricSeries::Aggregation::max},
    {"publishes_per_second", MetricSeries::Aggregation::max},  // each node counts all publishes
    {"commit_p99_ms", MetricSeries::Aggregation::max},
    {"watchers", MetricSeries::Aggregation::sum},
    {"memory_bytes", MetricSeries::Aggregation::max},
    {"disk_used_bytes", MetricSeries::Aggregation::max},
    {"disk_free_bytes", MetricSeries::Aggregation::min},
}};

struct MetricsRequest {
  static constexpr std::uint64_t kMaxMinutes = 60;
  std::uint64_t minutes = kMaxMinutes;
  std::optional<NodeId> node{};  // nullopt selects all nodes
};
RecordDescriptor describe(TypeTag<MetricsRequest>);

struct MetricSamples {
  NodeId node_id;
  std::int64_t step_seconds = 0;
  Timestamp start_time{};
  OrderedEntries<std::vector<json::value>> series{};  // one entry per kMetricSeries; null marks a missing sample
  std::vector<NodeId> nodes{}, missing_nodes{};
};
RecordDescriptor describe(TypeTag<MetricSamples>);

inline constexpr Operation<MetricsRequest, MetricSamples> kReadRecentMetrics{
    {.path = "/v1/metrics/recent",
     .id = "recentMetrics",
     .tag = "Node",
     .summary = "Read metrics of the nodes for charts of the last hour",
     .description = "For several nodes, requests, errors and watchers are sums. disk_free_bytes is the lowest value of "
                    "a node, and the other series have the highest.",
     .responses = {{{200,
                     "For each series one sample every step_seconds, oldest first; null if nothing was measured"}}},
     .extra_statuses = {404}}};

}  // namespace cc::contract
