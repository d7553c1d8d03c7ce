#include "monitoring/dashboard.h"

#include <algorithm>

#include <boost/json.hpp>

#include "base/text/replace_all.h"

namespace cc::monitoring {
namespace {

namespace json = boost::json;

// A schema version that Grafana 8 and all later versions accept and migrate.
constexpr int kSchemaVersion = 39;
constexpr int kColumns = 24, kHeight = 8;

const json::object& data_source() {
  static const json::object source{{"type", "prometheus"}, {"uid", "${datasource}"}};
  return source;
}

std::string_view grafana_panel_type(PanelType type) {
  switch (type) {
    case PanelType::graph:
      return "timeseries";
    case PanelType::gauge:
      return "gauge";
    case PanelType::table:
      return "table";
    case PanelType::heatmap:
      return "heatmap";
  }
  return "timeseries";
}

int panel_width(const Panel& panel) {
  if (panel.width != 0) return panel.width;
  return panel.type == PanelType::gauge ? kColumns / 4 : kColumns / 2;
}

json::array build_targets(const Panel& panel) {
  json::array targets;
  for (const PanelQuery& query : panel.queries) {
    json::object target{{"refId", std::string(1, static_cast<char>('A' + targets.size()))},
                        {"datasource", data_source()},
                        {"expr", replace_all(query.expression, "$on", R"(job=~"$job", instance=~"$instance")")},
                        {"editorMode", "code"}};
    target["legendFormat"] = query.legend.empty() ? "__auto" : query.legend;
    switch (panel.type) {
      case PanelType::graph:
        target["range"] = true;
        break;
      case PanelType::heatmap:
        target["range"] = true;
        target["format"] = "heatmap";
        target["legendFormat"] = "{{le}}";
        break;
      case PanelType::gauge:
        target["instant"] = true;
        break;
      case PanelType::table:
        target["instant"] = true;
        target["format"] = "table";
        break;
    }
    targets.push_back(std::move(target));
  }
  return targets;
}

json::object build_thresholds(const Panel& panel) {
  json::array steps;
  const auto add_step = [&](std::optional<double> value, std::string_view color) {
    steps.push_back(json::object{{"color", color}, {"value", value ? json::value(*value) : json::value(nullptr)}});
  };
  // If the critical value is lower than the warning value, low values are bad, and the order of the colors is reversed.
  const bool lower_is_worse =
      panel.warning_threshold && panel.critical_threshold && *panel.critical_threshold < *panel.warning_threshold;
  add_step(std::nullopt, lower_is_worse ? "red" : "green");
  if (lower_is_worse) {
    add_step(panel.critical_threshold, "yellow");
    add_step(panel.warning_threshold, "green");
  } else {
    if (panel.warning_threshold) add_step(panel.warning_threshold, "yellow");
    if (panel.critical_threshold) add_step(panel.critical_threshold, "red");
  }
  return {{"mode", "absolute"}, {"steps", std::move(steps)}};
}

// Otherwise a gauge without data has the color of its lowest values, which can be green.
json::array no_data_mappings() {
  const json::object options{{"match", "null+nan"}, {"result", json::object{{"text", "Unknown"}, {"color", "gray"}}}};
  json::array mappings;
  mappings.push_back(json::object{{"type", "special"}, {"options", options}});
  return mappings;
}

json::object build_field_config(const Panel& panel) {
  json::object defaults{{"unit", panel.unit}, {"thresholds", build_thresholds(panel)}};
  switch (panel.type) {
    case PanelType::graph:
      defaults["min"] = 0;
      defaults["color"] = {{"mode", "palette-classic"}};
      defaults["custom"] = {
          {"drawStyle", "line"}, {"lineWidth", 1}, {"fillOpacity", 10}, {"spanNulls", false}, {"showPoints", "never"}};
      break;
    case PanelType::gauge:
      defaults["min"] = 0;
      if (panel.max_value) defaults["max"] = *panel.max_value;
      defaults["color"] = {{"mode", "thresholds"}};
      defaults["mappings"] = no_data_mappings();
      break;
    case PanelType::table:
    case PanelType::heatmap:
      break;
  }
  return {{"defaults", std::move(defaults)}, {"overrides", json::array()}};
}

json::object build_panel_options(const Panel& panel) {
  switch (panel.type) {
    case PanelType::graph:
      return {{"legend",
               {{"displayMode", "list"}, {"placement", "bottom"}, {"showLegend", true}, {"calcs", json::array()}}},
              {"tooltip", {{"mode", "multi"}, {"sort", "desc"}}}};
    case PanelType::gauge:
      return {{"reduceOptions", {{"calcs", json::array{"lastNotNull"}}, {"fields", ""}, {"values", false}}},
              {"showThresholdLabels", false},
              {"showThresholdMarkers", true}};
    case PanelType::table:
      return {{"showHeader", true}, {"cellHeight", "sm"}};
    case PanelType::heatmap:
      return {{"calculate", false},
              {"yAxis", {{"unit", panel.unit}}},
              {"color", {{"mode", "scheme"}, {"scheme", "Oranges"}, {"steps", 128}}},
              {"cellGap", 1},
              {"filterValues", {{"le", 1e-9}}},
              {"tooltip", {{"mode", "single"}, {"yHistogram", false}}}};
  }
  return {};
}

json::object build_panel(const Panel& panel, int id, int x, int y) {
  json::object out{{"id", id},
                   {"type", grafana_panel_type(panel.type)},
                   {"title", panel.title},
                   {"description", panel.description},
                   {"datasource", data_source()},
                   {"gridPos", {{"h", kHeight}, {"w", panel_width(panel)}, {"x", x}, {"y", y}}},
                   {"targets", build_targets(panel)},
                   {"fieldConfig", build_field_config(panel)},
                   {"options", build_panel_options(panel)}};
  if (panel.type == PanelType::table) {
    // One row for each series, without labels that are the same for all.
    const json::object excluded{{"Time", true}, {"__name__", true}, {"job", true}};
    const json::object columns{{"excludeByName", excluded},
                               {"indexByName", json::object()},
                               {"renameByName", json::object{{"Value", panel.title}}}};
    out["transformations"] = json::array{json::object{{"id", "merge"}, {"options", json::object()}},
                                         json::object{{"id", "organize"}, {"options", columns}}};
  }
  return out;
}

// Places panels from left to right. A panel that does not fit begins a new row.
json::array build_panels(const std::vector<Panel>& panels) {
  json::array out;
  int x = 0, y = 0, id = 0;
  for (const Panel& panel : panels) {
    if (x + panel_width(panel) > kColumns) {
      x = 0;
      y += kHeight;
    }
    out.push_back(build_panel(panel, ++id, x, y));
    x += panel_width(panel);
  }
  return out;
}

json::object build_query_variable(std::string_view name, std::string_view label, const std::string& query) {
  return {
      {"type", "query"},
      {"name", name},
      {"label", label},
      {"datasource", data_source()},
      {"query", {{"query", query}, {"refId", name}}},
      {"refresh", 2},  // also when the time range changes
      {"sort", 1},
      {"multi", true},
      {"includeAll", true},
      {"current", json::object{{"selected", true}, {"text", json::array{"All"}}, {"value", json::array{"$__all"}}}}};
}

json::array build_variables(const Dashboard& dashboard) {
  const json::object source{
      {"type", "datasource"},   {"name", "datasource"},
      {"label", "Data source"}, {"query", "prometheus"},
      {"refresh", 1},           {"current", {{"selected", true}, {"text", "Prometheus"}, {"value", "prometheus"}}}};
  // "All" jobs are only those with the dashboard's metric: other programs also have process_cpu_seconds_total.
  const json::object job = build_query_variable("job", "Job", "label_values(" + dashboard.job_metric + ", job)");
  json::object instance = build_query_variable("instance", "Instance",
                                               "label_values(" + dashboard.job_metric + R"({job=~"$job"}, instance))");
  instance["allValue"] = ".+";
  return {source, job, instance};
}

// Grafana refreshes only whole dashboards. With the shortest interval, no panel is older than its template allows.
std::string format_refresh_interval(const Dashboard& dashboard) {
  std::chrono::milliseconds min_interval = dashboard.refresh_interval;
  for (const Panel& panel : dashboard.panels)
    min_interval = std::min(min_interval, panel.refresh_interval.value_or(min_interval));
  const auto seconds = std::chrono::ceil<std::chrono::seconds>(min_interval).count();
  return seconds % 60 == 0 ? std::to_string(seconds / 60) + "m" : std::to_string(seconds) + "s";
}

}  // namespace

std::string render_dashboard(const Dashboard& dashboard, std::string_view uid) {
  const json::object out{{"uid", uid},
                         {"title", dashboard.name},
                         {"description", dashboard.description},
                         {"tags", json::array{"config-center"}},
                         {"schemaVersion", kSchemaVersion},
                         {"version", 1},
                         {"editable", false},
                         {"graphTooltip", 1},  // the cursor is shown in all panels
                         {"timezone", "browser"},
                         {"refresh", format_refresh_interval(dashboard)},
                         {"time", {{"from", "now-1h"}, {"to", "now"}}},
                         {"templating", {{"list", build_variables(dashboard)}}},
                         {"annotations", {{"list", json::array()}}},
                         {"panels", build_panels(dashboard.panels)}};
  return json::serialize(out) + "\n";
}

}  // namespace cc::monitoring
