#include <algorithm>
#include <array>

#include "base/text/text.h"
#include "documents/settings/errors.h"
#include "documents/settings/yaml_field_reader.h"
#include "monitoring/dashboard.h"
#include "monitoring/errors.h"

namespace cc::monitoring {
namespace {

constexpr std::array<std::pair<std::string_view, PanelType>, 4> kTypes{{{"graph", PanelType::graph},
                                                                        {"gauge", PanelType::gauge},
                                                                        {"table", PanelType::table},
                                                                        {"heatmap", PanelType::heatmap}}};

Result<PanelType> parse_panel_type(std::string_view text) {
  const auto it = std::ranges::find(kTypes, text, [](const auto& entry) { return entry.first; });
  if (it == kTypes.end()) return fail(errors::PanelTypeUnknown{.type = text});
  return it->second;
}

void read_query(YamlFieldReader& fields, PanelQuery& query) {
  fields.read_required("query", query.expression, "config_center_watchers{$on}");
  fields.read("legend", query.legend);
}

void read_queries(YamlFieldReader& panel, std::vector<PanelQuery>& queries) {
  if (!panel.has("queries")) return read_query(panel, queries.emplace_back());
  const bool has_query = panel.has("query"), has_legend = panel.has("legend");
  if (has_query || has_legend) panel.add_error(errors::PanelQueriesAndQuery{});
  panel.read_list("queries", [&](YamlFieldReader& fields) { read_query(fields, queries.emplace_back()); });
  if (queries.empty() && panel.is_list("queries")) panel.add_error("queries", errors::FieldEmpty{});
}

void read_panel(YamlFieldReader& fields, Panel& panel) {
  fields.read_required("title", panel.title, "Watchers");
  fields.read("description", panel.description);
  fields.require("type", "graph");
  fields.read_with_parser<PanelType>("type", panel.type, parse_panel_type);
  read_queries(fields, panel.queries);
  fields.read("unit", panel.unit);
  if (fields.has("refresh"))
    fields.read_with_parser<std::chrono::milliseconds>("refresh", panel.refresh_interval.emplace(),
                                                       parse_refresh_interval);
  fields.read("max", panel.max_value);
  fields.read("warning", panel.warning_threshold);
  fields.read("critical", panel.critical_threshold);
  std::optional<double> width;
  fields.read("width", width);
  if (width && (*width < 1 || *width > 24)) return fields.add_error("width", errors::PanelWidthInvalid{});
  panel.width = static_cast<int>(width.value_or(0));
}

}  // namespace

Result<std::chrono::milliseconds> parse_refresh_interval(std::string_view text) {
  const auto interval = parse_duration(text);
  if (!interval || interval->count() <= 0) return fail(errors::DashboardRefreshInvalid{});
  return *interval;
}

void read_dashboard(YamlFieldReader& fields, Dashboard& dashboard) {
  fields.read_required("name", dashboard.name, "Shop");
  fields.read("description", dashboard.description);
  fields.read("jobs", dashboard.job_metric);
  fields.read_with_parser<std::chrono::milliseconds>("refresh", dashboard.refresh_interval, parse_refresh_interval);
  fields.require("panels", "[{title: Up, type: graph, query: up}]");
  fields.read_list("panels", [&](YamlFieldReader& panel) { read_panel(panel, dashboard.panels.emplace_back()); });
  if (dashboard.panels.empty() && fields.is_list("panels")) fields.add_error("panels", errors::FieldEmpty{});
}

Result<Dashboard> parse_dashboard(std::string_view yaml, std::string_view file_name) {
  Dashboard dashboard;
  YamlErrorCollector yaml_errors(file_name);
  TRYV(YamlFieldReader::read_document(yaml, yaml_errors, {},
                                      [&](YamlFieldReader& root) { read_dashboard(root, dashboard); }));
  TRYV(yaml_errors.to_result());
  return dashboard;
}

}  // namespace cc::monitoring
