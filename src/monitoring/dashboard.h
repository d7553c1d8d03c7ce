// Generates Grafana dashboards from short YAML templates. Positions, colors and other details are computed.
//
//   name: Nodes
//   description: The leader, and the progress of the other nodes.
//   jobs: config_center_info            # metric whose jobs and instances can be selected; default: up
//   refresh: 30s                        # refresh interval of the dashboard
//   panels:
//     - title: Entries behind
//       description: For each node, measured by the leader.
//       type: graph                     # or gauge, table, heatmap
//       query: config_center_raft_peer_lag{$on}
//       unit: short                     # a unit of Grafana
//       legend: "node {{peer}}"
//       refresh: 1m                     # the dashboard is refreshed at least this often
//       max: 1                          # maximum of a gauge
//       warning: 0.8                    # from here on yellow
//       critical: 0.9                   # from here on red
//       width: 12                       # in columns; the dashboard has 24
//     - title: ...
//       queries: [{query: ..., legend: ...}, ...]     # several queries in one panel
//
// In a query, `$on` is replaced by the matchers of the selected job and instance, and $__rate_interval by a range that
// fits the displayed time.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace cc {
class YamlFieldReader;
}

namespace cc::monitoring {

enum class PanelType { graph, gauge, table, heatmap };

struct PanelQuery {
  std::string expression, legend;
};

struct Panel {
  std::string title, description;
  PanelType type = PanelType::graph;
  std::vector<PanelQuery> queries;
  std::string unit = "short";
  std::optional<std::chrono::milliseconds> refresh_interval;
  std::optional<double> max_value, warning_threshold, critical_threshold;
  int width = 0;  // In grid columns, out of 24. 0 selects the default for the panel type.
};

struct Dashboard {
  std::string name, description;
  std::string job_metric = "up";
  std::chrono::milliseconds refresh_interval{30'000};
  std::vector<Panel> panels;
};

// Fails with invalid_argument, listing the line of every key that is unknown, missing or inapplicable.
Result<Dashboard> parse_dashboard(std::string_view yaml, std::string_view file_name);
// Reads a template that is embedded in another YAML file, reporting errors to `fields`. Omitted settings keep their
// values in `dashboard`.
void read_dashboard(YamlFieldReader& fields, Dashboard& dashboard);
Result<std::chrono::milliseconds> parse_refresh_interval(std::string_view text);  // Rejects zero.

// Returns the dashboard in Grafana's JSON format. `uid` has at most 40 characters and must be stable, as links use it.
std::string render_dashboard(const Dashboard& dashboard, std::string_view uid);

}  // namespace cc::monitoring
