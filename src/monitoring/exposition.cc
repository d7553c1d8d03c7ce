#include "monitoring/exposition.h"

#include <limits>
#include <map>
#include <sstream>

#include <fmt/format.h>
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

struct Exposition::Impl {
  std::map<std::string, prometheus::MetricFamily, std::less<>> families;

  prometheus::ClientMetric& add_metric(std::string_view name, const Labels& labels) {
    const MetricInfo* info = find_metric(name);
    std::string names;
    for (const auto& label : labels)
      names += (names.empty() ? "" : ",") + label.first;
    CHECK(info != nullptr && info->labels == names, name, names);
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

Exposition::Exposition() : impl_(std::make_unique<Impl>()) {}
Exposition::~Exposition() = default;

void Exposition::add(std::string_view name, double value, const Labels& labels) {
  auto& metric = impl_->add_metric(name, labels);
  metric.counter.value = value;
  metric.gauge.value = value;
}

void Exposition::add(std::string_view name, const Histogram::Snapshot& sample, const Labels& labels) {
  auto& histogram = impl_->add_metric(name, labels).histogram;
  std::uint64_t cumulative = 0;
  for (std::size_t i = 0; i < sample.buckets.size(); ++i) {
    cumulative += sample.buckets[i];
    const double bound =
        i < Histogram::kBounds.size() ? Histogram::kBounds[i] : std::numeric_limits<double>::infinity();
    histogram.bucket.push_back({cumulative, bound});
  }
  histogram.sample_count = cumulative;
  histogram.sample_sum = sample.sum;
}

std::string Exposition::render() const {
  std::vector<prometheus::MetricFamily> families;
  for (const auto& [name, family] : impl_->families)
    families.push_back(family);
  return prometheus::TextSerializer().Serialize(families);
}

}  // namespace cc::monitoring
