#include <algorithm>
#include <array>

#include "base/text/text.h"
#include "net/monitor/dashboard.h"
#include "net/monitor/errors.h"
#include "net/monitor/yaml_reader.h"

namespace cc::monitor {
namespace {

constexpr std::array<std::pair<std::string_view, PanelType>, 4> kTypes{{{"graph", PanelType::graph},
                                                                        {"gauge", PanelType::gauge},
                                                                        {"table", PanelType::table},
                                                                        {"heatmap", PanelType::heatmap}}};

Result<std::vector<Query>> queries_of(const YAML::Node& panel) {
  if (!panel["queries"]) {
    Query one;
    TRYV(read_needed(panel, "query", one.text));
    TRYV(read(panel, "legend", one.legend));
    return std::vector{one};
  }
  if (panel["query"] || panel["legend"]) return error_at(panel, errors::PanelQueriesAndQuery{});
  if (!panel["queries"].IsSequence() || panel["queries"].size() == 0)
    return error_at(panel["queries"], errors::PanelQueriesNotAList{});
  std::vector<Query> queries;
  for (const YAML::Node& each : panel["queries"]) {
    TRYV(check_keys(each, {"query", "legend"}));
    Query& query = queries.emplace_back();
    TRYV(read_needed(each, "query", query.text));
    TRYV(read(each, "legend", query.legend));
  }
  return queries;
}

Result<std::optional<std::chrono::milliseconds>> refresh_in(const YAML::Node& node) {
  std::string text;
  TRYV(read(node, "refresh", text));
  if (text.empty()) return std::nullopt;
  const auto interval = parse_duration(text);
  if (!interval || interval->count() <= 0) return error_at(node["refresh"], errors::DashboardRefreshInvalid{});
  return *interval;
}

Result<Panel> panel_of(const YAML::Node& node) {
  TRYV(check_keys(node, {"title", "description", "type", "query", "queries", "unit", "legend", "refresh", "max",
                         "warning", "critical", "width"}));
  Panel panel;
  std::string type;
  TRYV(read_needed(node, "title", panel.title));
  TRYV(read(node, "description", panel.description));
  TRYV(read_needed(node, "type", type));
  const auto known = std::ranges::find(kTypes, type, [](const auto& each) { return each.first; });
  if (known == kTypes.end()) {
    return error_at(node["type"], errors::PanelTypeUnknown{.type = type});
  }
  panel.type = known->second;
  TRY(panel.queries, queries_of(node));
  TRYV(read(node, "unit", panel.unit));
  TRY(panel.refresh, refresh_in(node));
  TRYV(read(node, "max", panel.max));
  TRYV(read(node, "warning", panel.warning));
  TRYV(read(node, "critical", panel.critical));
  std::optional<double> width;
  TRYV(read(node, "width", width));
  if (width && (*width < 1 || *width > 24)) return error_at(node["width"], errors::PanelWidthInvalid{});
  panel.width = static_cast<int>(width.value_or(0));
  return panel;
}

Result<Dashboard> dashboard_of(const YAML::Node& root) {
  TRYV(check_keys(root, {"name", "description", "jobs", "refresh", "panels"}));
  Dashboard dashboard;
  TRYV(read_needed(root, "name", dashboard.name));
  TRYV(read(root, "description", dashboard.description));
  TRYV(read(root, "jobs", dashboard.jobs));
  TRY(const auto refresh, refresh_in(root));
  dashboard.refresh = refresh.value_or(dashboard.refresh);
  if (!root["panels"] || !root["panels"].IsSequence() || root["panels"].size() == 0)
    return error_at(root, errors::DashboardPanelsNotAList{});
  for (const YAML::Node& each : root["panels"]) {
    TRY(Panel panel, panel_of(each));
    dashboard.panels.push_back(std::move(panel));
  }
  return dashboard;
}

}  // namespace

Result<Dashboard> parse_dashboard(std::string_view yaml) {
  try {
    auto dashboard = dashboard_of(YAML::Load(std::string(yaml)));
    if (!dashboard) return fail(std::move(dashboard).error().with_context(errors::InTheDashboard{}));
    return dashboard;
  } catch (const YAML::Exception& e) {
    return fail(errors::DashboardInvalidYaml{.cause = e.what()});
  }
}

}  // namespace cc::monitor
