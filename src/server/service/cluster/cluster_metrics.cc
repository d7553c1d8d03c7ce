#include "server/service/cluster/cluster_metrics.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <limits>
#include <optional>
#include <ranges>

#include "server/service/authorization.h"
#include "server/service/cluster/errors.h"
#include "server/service/on_worker.h"
#include "store/consensus/wire.h"

namespace cc::service {
namespace {

// NaN is no measurement.
float combine_measurements(contract::MetricSeries::Combined how, float a, float b) {
  using enum contract::MetricSeries::Combined;
  if (std::isnan(a) || std::isnan(b)) return std::isnan(a) ? b : a;
  return how == sum ? a + b : how == highest ? std::max(a, b) : std::min(a, b);
}

// `samples`: newest first. Another release may have other series, so they are found by their names.
void merge_series(const peer::MetricsAnswer::Series& series, std::size_t max_samples,
                  std::vector<RecentMetrics::Sample>& samples) {
  const auto* const known = std::ranges::find(contract::kMetricSeries, series.name(), &contract::MetricSeries::name);
  if (known == contract::kMetricSeries.end()) return;
  const auto column = static_cast<std::size_t>(known - contract::kMetricSeries.begin());
  for (std::size_t at = 0; const float value : series.values()) {
    if (at == max_samples) break;
    if (at == samples.size()) samples.emplace_back().fill(std::numeric_limits<float>::quiet_NaN());
    float& combined = samples[at++].at(column);
    combined = combine_measurements(known->combined, combined, value);
  }
}

ClusterMetrics survey_metrics(Survey& survey, std::size_t max_samples) {
  peer::Question question;
  question.mutable_metrics()->set_max_samples(static_cast<std::uint32_t>(max_samples));

  ClusterMetrics out;
  std::vector<RecentMetrics::Sample>& samples = out.recent.samples;  // newest first, until the end
  Wall newest{};
  for (const Survey::Answer& answer : survey.ask([&](const NodeId&, std::size_t) { return question; })) {
    const auto in = consensus::parse_as<peer::MetricsAnswer>(answer.bytes);
    if (!in) {
      survey.give_up(answer.node);
      continue;
    }
    out.nodes.push_back(answer.node);
    for (const peer::MetricsAnswer::Series& series : in->series()) {
      if (!series.values().empty())
        newest = std::max(newest, answer.received - std::chrono::milliseconds(in->age_ms()));
      merge_series(series, max_samples, samples);
    }
  }
  std::ranges::reverse(samples);
  if (!samples.empty()) out.recent.start = newest - RecentMetrics::kStep * (std::ssize(samples) - 1);
  std::ranges::sort(out.nodes);
  out.missing_nodes = survey.missing();
  return out;
}

}  // namespace

Task<Result<ClusterMetrics>> cluster_metrics(Context& context, const Call& call, NodeId node, std::size_t samples) {
  CO_TRYV(authorize(context, call, Permission::operate, AuditAction::metrics_read, "metrics"));
  co_return co_await on_worker(context, call, Work::survey, [&](const Deadline& until) -> Result<ClusterMetrics> {
    Survey survey(context, until, node);
    if (!survey.has_remaining()) return fail(errors::MetricsOfUnknownNode{.node = node.text()});
    return survey_metrics(survey, samples);
  });
}

std::string answer_about_metrics(const SurveySources& sources, const peer::MetricsQuestion& question) {
  const auto recent =
      sources.metrics == nullptr ? RecentMetrics::Recent() : sources.metrics->read(question.max_samples());
  const Wall newest = recent.start + RecentMetrics::kStep * (std::ssize(recent.samples) - 1);
  const auto age = sources.clock.wall() - newest;
  peer::MetricsAnswer out;
  out.set_age_ms(
      static_cast<std::uint32_t>(std::clamp<std::int64_t>(age.count(), 0, std::numeric_limits<std::int32_t>::max())));
  for (std::size_t column = 0; column < contract::kMetricSeries.size(); ++column) {
    peer::MetricsAnswer::Series& series = *out.add_series();
    series.set_name(std::string(contract::kMetricSeries.at(column).name));
    for (const RecentMetrics::Sample& sample : std::views::reverse(recent.samples))
      series.add_values(sample.at(column));
  }
  return out.SerializeAsString();
}

}  // namespace cc::service
