#include <CLI/CLI.hpp>
#include <boost/json.hpp>

#include "base/text/text.h"
#include "cli/commands.h"
#include "cli/session.h"
#include "monitoring/metric_catalog.h"

namespace cc::cli {
namespace {

boost::json::array split_to_json_array(std::string_view list) {
  boost::json::array names;
  if (list.empty()) return names;
  for (const std::string_view name : split(list, ','))
    names.emplace_back(name);
  return names;
}

Result<> print_metrics_reference(Session& session) {
  boost::json::array metrics, labels;
  for (const monitoring::MetricInfo& metric : monitoring::metric_catalog()) {
    metrics.push_back({{"name", metric.name},
                       {"type", to_string(metric.type)},
                       {"unit", metric.unit},
                       {"labels", split_to_json_array(metric.label_names)},
                       {"exported", metric.export_condition},
                       {"help", metric.help}});
  }
  for (const monitoring::LabelInfo& label : monitoring::label_catalog())
    labels.push_back({{"name", label.name}, {"values", label.values_description}, {"most", label.max_cardinality}});
  return session.print({{"metrics", std::move(metrics)}, {"labels", std::move(labels)}},
                       [] { return monitoring::render_metrics_reference(); });
}

}  // namespace

void add_metrics_command(CLI::App& parent, Session& session) {
  CLI::App* command = add_command(parent, "metrics", "Print all metrics of a node and their labels, as Markdown");
  command->footer(format_examples({"config-center node metrics", "config-center node metrics -o json"}));
  set_handler(*command, session, [&session] { return print_metrics_reference(session); });
}

}  // namespace cc::cli
