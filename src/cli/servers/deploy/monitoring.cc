#include <CLI/CLI.hpp>

#include "cli/commands.h"
#include "cli/session.h"

namespace cc::cli {

void add_monitoring_command(CLI::App& parent, Session& session) {
  CLI::App* group = add_command(parent, "monitoring", "Test the Prometheus, Alertmanager and Grafana configuration")
                        ->require_subcommand(1);
  group->footer(format_examples(
      {"config-center deploy monitoring check", "config-center deploy monitoring test-alert operators"}));

  add_monitoring_check_command(*group, session);
  add_monitoring_query_command(*group, session);
  add_monitoring_routes_command(*group, session);
  add_monitoring_test_alert_command(*group, session);
}

}  // namespace cc::cli
