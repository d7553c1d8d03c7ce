// Metrics of a node, for charts of the last hour.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "contract/cluster/nodes.h"
#include "contract/common.h"

namespace cc::contract {

inline constexpr std::array<std::string_view, 9> kMetricSeries = {
    "requests_per_second", "errors_per_second", "request_p99_ms", "publishes_per_second", "commit_p99_ms", "watchers",
    "memory_bytes",        "disk_used_bytes",   "disk_free_bytes"};

struct MetricsRequest {
  static constexpr std::uint64_t kMostMinutes = 60;
  std::uint64_t minutes = kMostMinutes;
};
Record describe(Of<MetricsRequest>);

struct MetricSamples {
  NodeId node_id;
  std::int64_t step_seconds = 0;
  Wall start{};
  Entries<std::vector<json::value>> series{};  // of kMetricSeries; numbers, or null if nothing was measured
};
Record describe(Of<MetricSamples>);

inline constexpr Operation<MetricsRequest, MetricSamples> kRecentMetrics{
    {.path = "/v1/metrics/recent",
     .id = "recentMetrics",
     .tag = "Node",
     .summary = "Read metrics of this node for charts of the last hour",
     .accepts = kConsistency,
     .successes = {
         {{200, "For each series one sample every step_seconds, oldest first; null if nothing was measured"}}}}};

}  // namespace cc::contract
