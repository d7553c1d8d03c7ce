#include "server/service/cluster/cluster_metrics.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstdint>
#include <limits>
#include <optional>
#include <ranges>

#include "server/service/authorization.h"
#include "server/service/cluster/errors.h"
#include "server/service/on_worker.h"
#include "store/consensus/messages.h"

namespace cc::service {
namespace {

// NaN is no measurement.
float combine_measurements(contract::MetricSeries::Combined how, float a, float b) {
  using enum contract::MetricSeries::Combined;
  if (std::isnan(a) || std::isnan(b)) return std::isnan(a) ? b : a;
  return how == sum ? a + b : how == highest ? std::max(a, b) : std::min(a, b);
}

ClusterMetrics survey_metrics(Survey& survey, std::size_t max_samples) {
  consensus::BinaryWriter writer = question_about(Topic::metrics);
  writer.put(static_cast<std::uint32_t>(max_samples));
  const std::string question = writer.take();

  ClusterMetrics out;
  std::vector<RecentMetrics::Sample>& samples = out.recent.samples;  // newest first, until the end
  Wall newest{};
  for (const Survey::Answer& answer : survey.ask([&](const NodeId&, std::size_t) { return question; })) {
    consensus::BinaryReader in(answer.bytes);
    const std::chrono::milliseconds age(in.get<std::uint32_t>());
    if (in.has_more()) newest = std::max(newest, answer.received - age);
    for (std::size_t at = 0; at < max_samples && in.has_more(); ++at) {
      if (at == samples.size()) samples.emplace_back().fill(std::numeric_limits<float>::quiet_NaN());
      for (std::size_t i = 0; i < contract::kMetricSeries.size(); ++i) {
        samples[at].at(i) = combine_measurements(contract::kMetricSeries.at(i).combined, samples[at].at(i),
                                                 std::bit_cast<float>(in.get<std::uint32_t>()));
      }
    }
    if (in.at_end()) {
      out.nodes.push_back(answer.node);
    } else {
      survey.give_up(answer.node);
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

// The age of the newest sample, then the samples, newest first.
Result<std::string> answer_about_metrics(const SurveySources& sources, consensus::BinaryReader in) {
  const auto max = in.get<std::uint32_t>();
  if (!in.at_end()) return consensus::not_understood();
  const auto recent = sources.metrics == nullptr ? RecentMetrics::Recent() : sources.metrics->read(max);
  const Wall newest = recent.start + RecentMetrics::kStep * (std::ssize(recent.samples) - 1);
  const auto age = sources.clock.wall() - newest;
  consensus::BinaryWriter out;
  out.put(
      static_cast<std::uint32_t>(std::clamp<std::int64_t>(age.count(), 0, std::numeric_limits<std::int32_t>::max())));
  for (const RecentMetrics::Sample& sample : std::views::reverse(recent.samples)) {
    for (const float value : sample)
      out.put(std::bit_cast<std::uint32_t>(value));
  }
  return out.take();
}

}  // namespace cc::service
