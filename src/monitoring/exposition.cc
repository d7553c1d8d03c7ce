#include "monitoring/exposition.h"

#include <limits>
#include <map>

#include <prometheus/metric_family.h>
#include <prometheus/text_serializer.h>

#include "base/check.h"
#include "monitoring/metric_catalog.h"

namespace cc::monitoring {
namespace {

prometheus::MetricType to_prometheus_type(MetricType type) {
  switch (type) {
    case MetricType::counter:
      return prometheus::MetricType::Counter;
    case MetricType::gauge:
      return prometheus::MetricType::Gauge;
    case MetricType::histogram:
      return prometheus::MetricType::Histogram;
  }
  return prometheus::MetricType::Untyped;
}

}  // namespace

struct ExpositionBuilder::Impl {
  std::map<std::string, prometheus::MetricFamily, std::less<>> families;

  prometheus::ClientMetric& add_metric(std::string_view name, const Labels& labels) {
    const MetricInfo* info = find_metric(name);
    std::string names;
    for (const auto& label : labels)
      names += (names.empty() ? "" : ",") + label.first;
    CHECK(info != nullptr && info->label_names == names, name, names);
    auto& family = families[std::string(name)];
    family.name = name;
    family.help = info->help;
    family.type = to_prometheus_type(info->type);
    auto& metric = family.metric.emplace_back();
    for (const auto& [label, value] : labels)
      metric.label.push_back({label, value});
    return metric;
  }
};

ExpositionBuilder::ExpositionBuilder() : impl_(std::make_unique<Impl>()) {}
ExpositionBuilder::~ExpositionBuilder() = default;

void ExpositionBuilder::add(std::string_view name, double value, const Labels& labels) {
  auto& metric = impl_->add_metric(name, labels);
  metric.counter.value = value;
  metric.gauge.value = value;
}

void ExpositionBuilder::add(std::string_view name, const Histogram::Snapshot& snapshot, const Labels& labels) {
  auto& histogram = impl_->add_metric(name, labels).histogram;
  std::uint64_t cumulative = 0;
  for (std::size_t i = 0; i < snapshot.bucket_counts.size(); ++i) {
    cumulative += snapshot.bucket_counts[i];
    const double bound = i < Histogram::kBucketBoundsSeconds.size() ? Histogram::kBucketBoundsSeconds[i]
                                                                    : std::numeric_limits<double>::infinity();
    histogram.bucket.push_back({cumulative, bound});
  }
  histogram.sample_count = cumulative;
  histogram.sample_sum = snapshot.sum_seconds;
}

std::string ExpositionBuilder::render() const {
  std::vector<prometheus::MetricFamily> families;
  for (const auto& [name, family] : impl_->families)
    families.push_back(family);
  return prometheus::TextSerializer().Serialize(families);
}

}  // namespace cc::monitoring
