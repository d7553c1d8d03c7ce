#include "contract/cluster/metrics.h"

#include <boost/json.hpp>

#include "contract/cluster/errors.h"

namespace cc::contract {
namespace {

Result<> check_minutes(const MetricsRequest& request) {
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

const Type& metric_series_type() {
  static const Type kType = [] {
    Type type = type_of(Of<decltype(MetricSamples::series)>());
    type.schema = metric_series_schema;
    return type;
  }();
  return kType;
}

}  // namespace

Record describe(Of<MetricsRequest> of) {
  using T = MetricsRequest;
  return checked_by<T, check_minutes>(record(of, {},
                                             in_query<&T::minutes>("minutes", "The period up to now", "60")
                                                 .schema(R"({"minimum": 1, "maximum": 60, "default": 60})"),
                                             in_query<&T::node>("node", "Only this node; default: all", "1")));
}

Record describe(Of<MetricSamples> of) {
  using T = MetricSamples;
  return record(
      of,
      {.name = "RecentMetrics",
       .example = R"({"node_id": 1, "nodes": [1, 2, 3], "step_seconds": 10, "start": "2026-01-02T03:04:05.678Z",
          "series": {"requests_per_second": [120.5, 118.2], "errors_per_second": [0, 0],
          "request_p99_ms": [0.9, 1.1], "publishes_per_second": [0.1, 0],
          "commit_p99_ms": [4.8, 5.2], "watchers": [300, 301], "memory_bytes": [81264640, 81272832],
          "disk_used_bytes": [24117248, 24117248], "disk_free_bytes": [51539607552, 51539607552]}})"},
      member<&T::node_id>("node_id", "The node that responds"), member<&T::step_seconds>("step_seconds"),
      member<&T::start>("start", "The time of the first sample"), member<&T::series>("series").as(metric_series_type()),
      member<&T::nodes>("nodes", "The nodes whose metrics these are").if_set(),
      member<&T::missing_nodes>("missing_nodes", kMissingNodes).if_set());
}

}  // namespace cc::contract
