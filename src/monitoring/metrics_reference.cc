#include <fmt/format.h>

#include "base/text/text.h"
#include "monitoring/metric_catalog.h"

namespace cc::monitoring {
namespace {

std::string format_code_list(std::string_view names) {
  if (names.empty()) return "";
  std::string text;
  for (const std::string_view name : split(names, ','))
    text += fmt::format("{}`{}`", text.empty() ? "" : ", ", name);
  return text;
}

}  // namespace

std::string render_metrics_reference() {
  std::string text =
      "## Metrics\n\n"
      "| metric | type | unit | labels | exported | meaning |\n"
      "| --- | --- | --- | --- | --- | --- |\n";
  for (const MetricInfo& metric : metric_catalog()) {
    text += fmt::format("| `{}` | {} | {} | {} | {} | {} |\n", metric.name, to_string(metric.type), metric.unit,
                        format_code_list(metric.label_names), metric.export_condition, metric.help);
  }
  text +=
      "\n## Labels\n\n"
      "| label | values | at most, on one node |\n"
      "| --- | --- | --- |\n";
  for (const LabelInfo& label : label_catalog()) {
    text += fmt::format("| `{}` | {} | {} |\n", label.name, label.values_description,
                        label.max_cardinality == 0 ? "as many as there are" : std::to_string(label.max_cardinality));
  }
  return text;
}

}  // namespace cc::monitoring
