#include "contract/cluster/metrics.h"

#include <boost/json.hpp>

#include "contract/cluster/errors.h"

namespace cc::contract {
namespace {

Result<> validate_metrics_request(const MetricsRequest& request) {
  if (request.minutes >= 1 && request.minutes <= MetricsRequest::kMaxMinutes) return {};
  return fail(errors::MetricsMinutesOutOfRange{.minutes = request.minutes, .max = MetricsRequest::kMaxMinutes});
}

json::object metric_series_schema(json::object&) {
  json::object properties;
  json::array names;
  for (const MetricSeries& series : kMetricSeries) {
    names.emplace_back(series.name);
    properties[series.name] =
        json::parse(R"({"type": "array", "items": {"oneOf": [{"type": "number"}, {"type": "null"}]}})");
  }
  return {{"type", "object"}, {"required", std::move(names)}, {"properties", std::move(properties)}};
}

}  // namespace

RecordDescriptor describe(TypeTag<MetricsRequest> tag) {
  using T = MetricsRequest;
  return with_validator<T, validate_metrics_request>(
      make_descriptor(tag, {},
                      query_param<&T::minutes>("minutes", "The period up to now", "60")
                          .with_schema(R"({"minimum": 1, "maximum": 60, "default": 60})"),
                      query_param<&T::node>("node", "Only this node; default: all", "1")));
}

RecordDescriptor describe(TypeTag<MetricSamples> tag) {
  using T = MetricSamples;
  return make_descriptor(
      tag,
      {.name = "RecentMetrics",
       .example = R"({"node_id": 1, "nodes": [1, 2, 3], "step_seconds": 10, "start": "2026-01-02T03:04:05.678Z",
          "series": {"requests_per_second": [120.5, 118.2], "errors_per_second": [0, 0],
          "request_p99_ms": [0.9, 1.1], "publishes_per_second": [0.1, 0],
          "commit_p99_ms": [4.8, 5.2], "watchers": [300, 301], "memory_bytes": [81264640, 81272832],
          "disk_used_bytes": [24117248, 24117248], "disk_free_bytes": [51539607552, 51539607552]}})"},
      member<&T::node_id>("node_id", "The node that responds"), member<&T::step_seconds>("step_seconds"),
      member<&T::start_time>("start", "The time of the first sample"),
      member<&T::series>("series").with_codec(codec_with_schema<decltype(T::series), metric_series_schema>()),
      member<&T::nodes>("nodes", "The nodes whose metrics these are").omit_empty(),
      member<&T::missing_nodes>("missing_nodes", kMissingNodesDescription).omit_empty());
}

}  // namespace cc::contract
