// Data for the charts of the last hour.
#include "contract/cluster/metrics.h"

#include <algorithm>
#include <cmath>

#include "server/api/native/routes.h"
#include "server/service/authorization.h"
#include "server/service/cluster/recent_metrics.h"

namespace cc::api::native {
namespace {

using service::RecentMetrics;

json::value number_of(float value) {
  if (!std::isfinite(value)) return nullptr;
  return value == std::floor(value) ? json::value(static_cast<std::int64_t>(value))
                                    : json::value(std::round(double{value} * 1000) / 1000);
}

Result<contract::MetricSamples> recent_samples(service::Context& context, const service::Call& call,
                                               contract::MetricsRequest request) {
  TRYV(service::authorise(context, call, Permission::operate, "metrics.read", "metrics"));
  RecentMetrics::Recent found;
  if (context.recent_metrics != nullptr)
    found = context.recent_metrics->read(request.minutes * std::chrono::minutes(1) / RecentMetrics::kStep);
  contract::MetricSamples out{
      .node_id = context.group->status().node_id, .step_seconds = RecentMetrics::kStep.count(), .start = found.start};
  for (std::size_t i = 0; i < contract::kMetricSeries.size(); ++i) {
    std::vector<json::value> values;
    values.reserve(found.samples.size());
    for (const RecentMetrics::Sample& sample : found.samples)
      values.push_back(number_of(sample.at(i)));
    out.series.emplace_back(contract::kMetricSeries.at(i), std::move(values));
  }
  return out;
}

}  // namespace

void add_metrics_routes(Routes& routes) {
  routes.serve(contract::kRecentMetrics, recent_samples);
}

}  // namespace cc::api::native
