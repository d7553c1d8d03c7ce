// Data for the charts of the last hour.
#include "contract/cluster/metrics.h"

#include <algorithm>
#include <cmath>

#include "server/api/native/routes.h"
#include "server/service/cluster/cluster_metrics.h"

namespace cc::api::native {
namespace {

using service::RecentMetrics;

json::value number_of(float value) {
  if (!std::isfinite(value)) return nullptr;
  return value == std::floor(value) ? json::value(static_cast<std::int64_t>(value))
                                    : json::value(std::round(double{value} * 1000) / 1000);
}

Task<Result<contract::MetricSamples>> recent_samples(service::Context& context, const service::Call& call,
                                                     contract::MetricsRequest request) {
  const std::size_t samples = request.minutes * std::chrono::minutes(1) / RecentMetrics::kStep;
  CO_TRY(const service::ClusterMetrics metrics,
         co_await service::cluster_metrics(context, call, request.node.value_or(NodeId()), samples));
  const RecentMetrics::Recent& found = metrics.recent;
  contract::MetricSamples out{.node_id = context.group->status().node_id,
                              .step_seconds = RecentMetrics::kStep.count(),
                              .start = found.start,
                              .nodes = metrics.nodes,
                              .missing_nodes = metrics.missing_nodes};
  for (std::size_t i = 0; i < contract::kMetricSeries.size(); ++i) {
    std::vector<json::value> values;
    values.reserve(found.samples.size());
    for (const RecentMetrics::Sample& sample : found.samples)
      values.push_back(number_of(sample.at(i)));
    out.series.emplace_back(contract::kMetricSeries.at(i).name, std::move(values));
  }
  co_return out;
}

}  // namespace

void add_metrics_routes(Routes& routes) {
  routes.serve(contract::kRecentMetrics, recent_samples);
}

}  // namespace cc::api::native
