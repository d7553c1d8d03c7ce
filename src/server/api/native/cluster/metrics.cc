// Data for the charts of the last hour.
#include "contract/cluster/metrics.h"

#include <cmath>

#include "server/api/native/routes.h"
#include "server/service/cluster/cluster_metrics.h"

namespace cc::api::native {
namespace {

using service::RecentMetrics;

json::value sample_to_json(float value) {
  if (!std::isfinite(value)) return nullptr;
  return value == std::floor(value) ? json::value(static_cast<std::int64_t>(value))
                                    : json::value(std::round(double{value} * 1000) / 1000);
}

Task<Result<contract::MetricSamples>> read_recent_samples(service::ServiceContext& services,
                                                          const service::RequestContext& ctx,
                                                          contract::MetricsRequest request) {
  const std::size_t samples = request.minutes * std::chrono::minutes(1) / RecentMetrics::kSampleInterval;
  CO_TRY(const service::ClusterMetrics metrics,
         co_await service::query_cluster_metrics(services, ctx, request.node.value_or(NodeId()), samples));
  const RecentMetrics::Window& found = metrics.window;
  contract::MetricSamples out{.node_id = services.raft_cluster->status().node_id,
                              .step_seconds = RecentMetrics::kSampleInterval.count(),
                              .start_time = found.start,
                              .nodes = metrics.responding_nodes,
                              .missing_nodes = metrics.missing_nodes};
  for (std::size_t i = 0; i < contract::kMetricSeries.size(); ++i) {
    std::vector<json::value> values;
    values.reserve(found.samples.size());
    for (const RecentMetrics::Sample& sample : found.samples)
      values.push_back(sample_to_json(sample.at(i)));
    out.series.emplace_back(contract::kMetricSeries.at(i).name, std::move(values));
  }
  co_return out;
}

}  // namespace

void add_metrics_routes(RouteRegistry& routes) {
  routes.add_route(contract::kReadRecentMetrics, read_recent_samples);
}

}  // namespace cc::api::native
