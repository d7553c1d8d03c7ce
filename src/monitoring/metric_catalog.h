// Every metric that the product exports, declared once. The exporter, the documentation and the tests use this list.
// Tests compare rules and dashboards with it.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>

namespace cc::monitoring {

enum class MetricType { counter, gauge, histogram };
std::string_view to_string(MetricType type) noexcept;

struct MetricInfo {
  std::string_view name;  // Follows the Prometheus conventions for base units and the _total suffix.
  MetricType type;
  std::string_view unit;              // "bool" means that the value is 0 or 1.
  std::string_view label_names;       // Comma-separated. May be empty.
  std::string_view export_condition;  // When it is exported, as a phrase for the documentation.
  std::string_view help;
};

std::span<const MetricInfo> metric_catalog();
const MetricInfo* find_metric(std::string_view name);  // Returns null for an unknown name.

// Describes a label. Requests must not be able to create new label values, which keeps cardinality bounded.
struct LabelInfo {
  std::string_view name;
  std::string_view values_description;
  std::size_t max_cardinality;  // Per node. 0 means that it depends on what administrators create.
};
std::span<const LabelInfo> label_catalog();

// Renders the catalog as the Markdown tables at the end of docs/reference/METRICS.md.
std::string render_metrics_reference();

}  // namespace cc::monitoring
