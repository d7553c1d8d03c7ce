#include "server/service/cluster/cluster_metrics.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <limits>
#include <optional>
#include <ranges>

#include "server/service/authorization.h"
#include "server/service/cluster/errors.h"
#include "server/service/run_on_worker.h"
#include "store/consensus/wire.h"

namespace cc::service {
namespace {

// NaN is no measurement.
float combine_measurements(contract::MetricSeries::Aggregation aggregation, float a, float b) {
  using enum contract::MetricSeries::Aggregation;
  if (std::isnan(a) || std::isnan(b)) return std::isnan(a) ? b : a;
  return aggregation == sum ? a + b : aggregation == max ? std::max(a, b) : std::min(a, b);
}

// `samples`: latest first. Another release may have other series, so they are found by their names.
void merge_series(const peer::MetricsResponse::Series& series, std::size_t max_samples,
                  std::vector<RecentMetrics::Sample>& samples) {
  const auto* const definition =
      std::ranges::find(contract::kMetricSeries, series.name(), &contract::MetricSeries::name);
  if (definition == contract::kMetricSeries.end()) return;
  const auto column = static_cast<std::size_t>(definition - contract::kMetricSeries.begin());
  for (std::size_t i = 0; const float value : series.values()) {
    if (i == max_samples) break;
    if (i == samples.size()) samples.emplace_back().fill(std::numeric_limits<float>::quiet_NaN());
    float& combined = samples[i++].at(column);
    combined = combine_measurements(definition->aggregation, combined, value);
  }
}

ClusterMetrics collect_metrics(FanOut& fan_out, std::size_t max_samples) {
  peer::Query request;
  request.mutable_metrics()->set_max_samples(static_cast<std::uint32_t>(max_samples));

  ClusterMetrics out;
  std::vector<RecentMetrics::Sample>& samples = out.window.samples;  // latest first, until the end
  Timestamp latest{};
  for (const FanOut::Response& response : fan_out.query([&](const NodeId&, std::size_t) { return request; })) {
    const auto parsed = consensus::parse_proto<peer::MetricsResponse>(response.payload);
    if (!parsed) {
      fan_out.mark_node_missing(response.node);
      continue;
    }
    out.responding_nodes.push_back(response.node);
    for (const peer::MetricsResponse::Series& series : parsed->series()) {
      if (!series.values().empty())
        latest = std::max(latest, response.received_at - std::chrono::milliseconds(parsed->age_ms()));
      merge_series(series, max_samples, samples);
    }
  }
  std::ranges::reverse(samples);
  if (!samples.empty()) out.window.start = latest - RecentMetrics::kSampleInterval * (std::ssize(samples) - 1);
  std::ranges::sort(out.responding_nodes);
  out.missing_nodes = fan_out.missing_nodes();
  return out;
}

}  // namespace

Task<Result<ClusterMetrics>> query_cluster_metrics(ServiceContext& services, const RequestContext& ctx,
                                                   NodeId only_node, std::size_t max_samples) {
  CO_TRYV(authorize(services, ctx, Permission::operate, AuditAction::metrics_read, "metrics"));
  co_return co_await run_on_worker(services, ctx, WorkKind::fan_out,
                                   [&](const Deadline& deadline) -> Result<ClusterMetrics> {
                                     FanOut fan_out(services, deadline, only_node);
                                     if (!fan_out.has_remaining_nodes())
                                       return fail(errors::MetricsOfUnknownNode{.node = only_node.text()});
                                     return collect_metrics(fan_out, max_samples);
                                   });
}

std::string handle_metrics_request(const FanOutDependencies& dependencies, const peer::MetricsQuery& request) {
  const auto recent = dependencies.metrics == nullptr ? RecentMetrics::Window()
                                                      : dependencies.metrics->latest_window(request.max_samples());
  const Timestamp latest = recent.start + RecentMetrics::kSampleInterval * (std::ssize(recent.samples) - 1);
  const auto age = dependencies.clock.wall_time() - latest;
  peer::MetricsResponse out;
  out.set_age_ms(
      static_cast<std::uint32_t>(std::clamp<std::int64_t>(age.count(), 0, std::numeric_limits<std::int32_t>::max())));
  for (std::size_t column = 0; column < contract::kMetricSeries.size(); ++column) {
    peer::MetricsResponse::Series& series = *out.add_series();
    series.set_name(std::string(contract::kMetricSeries.at(column).name));
    for (const RecentMetrics::Sample& sample : std::views::reverse(recent.samples))
      series.add_values(sample.at(column));
  }
  return out.SerializeAsString();
}

}  // namespace cc::service
