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

// The circumstances under which a metric is exported.
enum class ExportCondition {
  always,
  after_first_event,  // Each label value appears after its first event.
  has_environments,
  leader,
  multi_node_leader,
  archive,        // PostgreSQL is configured.
  edge,           // Redis is configured.
  tls,            // Certificates are configured.
  backup,         // A backup schedule is configured.
  maintenance,    // Maintenance is not disabled.
  host_exporter,  // A host's node_exporter exports it after `deploy maintenance run`.
  load_balancer,  // A load balancer's node_exporter exports it.
};
std::string_view to_string(ExportCondition export_condition) noexcept;  // Returns a phrase for the documentation.

struct MetricInfo {
  std::string_view name;  // Follows the Prometheus conventions for base units and the _total suffix.
  MetricType type;
  std::string_view unit;         // "bool" means that the value is 0 or 1.
  std::string_view label_names;  // Comma-separated. May be empty.
  ExportCondition export_condition;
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
