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

// When a node exports the metric.
enum class ExportCondition {
  always,
  after_first_event,  // for each label value after its first event
  has_environments,   // if there is an environment
  leader,
  multi_node_leader,
  archive,        // if a database is configured
  edge,           // if a cache is configured
  tls,            // if certificates are configured
  backup,         // if a backup schedule is configured
  maintenance,    // unless maintenance is disabled
  host_exporter,  // by the node exporter of a host, after `deploy maintenance run`
  load_balancer,  // by the node exporter of a load balancer
};
std::string_view to_string(ExportCondition export_condition) noexcept;  // as text for the documentation

struct MetricInfo {
  std::string_view name;  // Prometheus conventions: base unit and _total in the name
  MetricType type;
  std::string_view unit;         // of the value; "bool": 1 or 0
  std::string_view label_names;  // comma-separated label names, or ""
  ExportCondition export_condition;
  std::string_view help;
};

std::span<const MetricInfo> metric_catalog();
const MetricInfo* find_metric(std::string_view name);

// The values of a label come from a set that requests cannot extend.
struct LabelInfo {
  std::string_view name;
  std::string_view values_description;  // description of the values
  std::size_t max_cardinality;          // maximum number of values on one node; 0: as many as administrators create
};
std::span<const LabelInfo> label_catalog();

// The catalog as Markdown: the end of docs/reference/METRICS.md.
std::string render_metrics_reference();

}  // namespace cc::monitoring
